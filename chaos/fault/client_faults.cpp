// The faults of a client: a request that is sent several times at once, and a late retry.
// The load carries them out (client_control.h). Their proofs are in the client's history.
#include <algorithm>
#include <array>
#include <memory>
#include <utility>

#include "chaos/fault/client_control.h"
#include "chaos/fault/fault_kind.h"
#include "chaos/fault/injection.h"

namespace roulette::chaos::fault {
namespace {

using Requests = std::vector<SentRequest>;

constexpr const char* kDuplicate = "duplicate";
constexpr const char* kAgeMs = "for_ms";
constexpr std::uint32_t kMostAgeMs = 600'000;
// Request Timeout, Too Many Requests, Bad Gateway, Service Unavailable, Gateway Timeout.
constexpr std::array kProxyStatuses{408, 429, 502, 503, 504};

bool is_answered_within(const FaultFacts& fault, const SentRequest& request) {
  return request.answered && fault.sent_us <= request.invoked_us &&
         request.invoked_us <= fault.ready_us.value_or(-1);
}

// Two copies were open at once. One was accepted, so the service was up, and both were answered.
bool shows_race(const FaultFacts& fault, const Requests& requests) {
  const auto is_copy = [&](const SentRequest& one) {
    return (one.intent == "new" || one.intent == "duplicate") && is_answered_within(fault, one);
  };
  return std::ranges::any_of(requests, [&](const SentRequest& accepted) {
    return is_copy(accepted) && accepted.told == "accepted" &&
           std::ranges::any_of(requests, [&](const SentRequest& other) {
             return &other != &accepted && is_copy(other) &&
                    other.invoked_us <= accepted.ended_us && accepted.invoked_us <= other.ended_us;
           });
  });
}

bool shows_late_retry(const FaultFacts& fault, const Requests& requests) {
  const auto age_ms = fault.parameters.find(kAgeMs);
  if (age_ms == fault.parameters.end()) return false;
  return std::ranges::any_of(requests, [&](const SentRequest& retry) {
    return retry.intent == "retry" && is_answered_within(fault, retry) &&
           is_from_service(retry.told == "accepted" || retry.told == "refused", retry.status) &&
           std::ranges::any_of(requests, [&](const SentRequest& earlier) {
             return earlier.answered && earlier.told == "accepted" &&
                    earlier.ended_us <= retry.invoked_us - milliseconds(age_ms->second).us;
           });
  });
}

class ClientFault final : public FaultKind {
 public:
  using FaultKind::FaultKind;

  void inject(Injection& run) const override {
    ClientControl* const client = run.targets.client;
    if (client == nullptr) return run.give_up("this run has no client that can inject it");
    if (name == kDuplicate) return client->duplicate(run);
    client->retry_late(milliseconds(run.facts.parameters.at(kAgeMs)), run);
  }

  [[nodiscard]] std::optional<ProofDefect> defect(const FaultFacts& facts,
                                                  const ProofTerms& /*terms*/) const override {
    if (facts.ready_us && !facts.seen.list(kSeenKeys).empty()) return std::nullopt;
    return ProofDefect{"client-sent-nothing"};
  }
};

}  // namespace

bool is_from_service(bool understood, int status) {
  return understood || (status != 0 && std::ranges::count(kProxyStatuses, status) == 0);
}

std::optional<ProofDefect> history_defect(const std::string& name, const FaultFacts& facts,
                                          const RequestsByKey& requests) {
  const auto shows_fault = name == kDuplicate ? shows_race : shows_late_retry;
  for (const std::string& key : facts.seen.list(kSeenKeys)) {
    const auto found = requests.find(key);
    if (found != requests.end() && shows_fault(facts, found->second)) return std::nullopt;
  }
  if (name == kDuplicate) return ProofDefect{"copies-not-answered"};
  return ProofDefect{"late-retry-not-answered"};
}

void register_client_faults(FaultTable& table) {
  table.push_back(std::make_unique<ClientFault>(FaultTraits{
      .name = kDuplicate,
      .summary = "Send a few new requests, each of them several times at once.",
      .proof = "The history has two overlapping, answered copies of a request, and the service "
               "accepted one of them.",
      .verb = "Send duplicate requests from",
      .noun = "duplicate-request fault",
      .effect = FaultEffect::Workload,
      .targets = {FaultTarget::Client},
      .recoveries = {targets::RecoverHow::None},
      .in_timeline = "sends new requests several times at once"}));
  table.push_back(std::make_unique<ClientFault>(
      FaultTraits{.name = "late-retry",
                  .summary = "Send requests again that were accepted at least `for_ms` ago.",
                  .proof = "The history has such a retry, and the service's answer to it.",
                  .verb = "Send late retries from",
                  .noun = "late-retry fault",
                  .effect = FaultEffect::Workload,
                  .targets = {FaultTarget::Client},
                  .recoveries = {targets::RecoverHow::None},
                  .parameters = {{kAgeMs, 1, kMostAgeMs}},
                  .in_timeline = "sends accepted requests again"}));
}

}  // namespace roulette::chaos::fault
