// The faults of a client: a request that is sent several times at once, and a late retry.
// The load carries them out (client_control.h). Their proofs are in the client's history.
#include <algorithm>
#include <memory>
#include <utility>

#include "chaos/fault/client_control.h"
#include "chaos/fault/kinds/built_in.h"
#include "chaos/fault/kinds/registration.h"
#include "chaos/fault/operation_control.h"

namespace roulette::chaos::fault {
namespace {

using Requests = std::vector<SentRequest>;

constexpr char kDuplicate[] = "duplicate";
constexpr char kLateRetry[] = "late-retry";
constexpr std::uint32_t kMostAgeMs = 600'000;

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
    return is_copy(accepted) && accepted.outcome == "accepted" &&
           std::ranges::any_of(requests, [&](const SentRequest& other) {
             return &other != &accepted && is_copy(other) &&
                    other.invoked_us <= accepted.ended_us && accepted.invoked_us <= other.ended_us;
           });
  });
}

bool shows_late_retry(const FaultFacts& fault, const Requests& requests) {
  const auto age_ms = fault.parameters.find(kForMs);
  if (age_ms == fault.parameters.end()) return false;
  return std::ranges::any_of(requests, [&](const SentRequest& retry) {
    return retry.intent == "retry" && is_answered_within(fault, retry) &&
           is_from_service(retry.outcome == "accepted" || retry.outcome == "refused",
                           retry.status) &&
           std::ranges::any_of(requests, [&](const SentRequest& earlier) {
             return earlier.answered && earlier.outcome == "accepted" &&
                    earlier.ended_us <= retry.invoked_us - milliseconds(age_ms->second).us;
           });
  });
}

class RepeatedRequests final : public ClientFault {
 public:
  RepeatedRequests(Repetition when, FaultTraits traits)
      : ClientFault(std::move(traits)), when_(when) {}

  [[nodiscard]] Repetition repetition() const override { return when_; }

  void inject(Injection& run) const override {
    ClientControl* const client = run.targets.client;
    if (client == nullptr) return run.give_up("this run has no client that can inject it");
    if (when_ == Repetition::AtOnce) return client->duplicate(run);
    client->retry_late(milliseconds(run.facts.parameters.at(kForMs)), run);
  }

  [[nodiscard]] std::optional<ProofDefect> defect(const FaultFacts& facts,
                                                  const ProofTerms& /*terms*/) const override {
    if (facts.seen.texts.contains(kSeenEndedBy)) return ProofDefect{"copies-too-few"};
    if (facts.ready_us && !facts.seen.list(kSeenKeys).empty()) return std::nullopt;
    return ProofDefect{"client-sent-nothing"};
  }

  [[nodiscard]] std::optional<ProofDefect> history_defect(
      const FaultFacts& facts, const RequestsByKey& requests) const override {
    const bool races = when_ == Repetition::AtOnce;
    const auto shows_fault = races ? shows_race : shows_late_retry;
    for (const std::string& key : facts.seen.list(kSeenKeys)) {
      const auto found = requests.find(key);
      if (found != requests.end() && shows_fault(facts, found->second)) return std::nullopt;
    }
    return ProofDefect{races ? "copies-not-answered" : "late-retry-not-answered"};
  }

 private:
  Repetition when_;
};

constexpr judge::Wording kClientWording[] = {
    {"client-sent-nothing", "the client sent no request for it",
     "Inject the fault earlier in the load, or use a longer load (`duration_s`, --duration)."},
    {"copies-not-answered",
     "the history has no two overlapping copies of a request that were both answered, and of "
     "which one was accepted",
     "Inject the fault while the service is up and accepts requests."},
    {"copies-too-few",
     "the service's backlog left no room for a third operation, which is the first to race on "
     "open connections",
     "Inject the fault earlier in the load, or use a lower `rate_per_s`, so that the service has "
     "no backlog."},
    {"late-retry-not-answered",
     "the history has no retry that was sent `for_ms` after its acceptance and answered by the "
     "service",
     "Use a smaller `for_ms` or a longer load, and keep the service up when the retry is due."}};

std::optional<explore::CellDraft> duplicate_cell(const explore::PlanContext& /*context*/,
                                                 const explore::Situation& at) {
  return explore::CellDraft{{at.aim}, explore::kAtEffect - 2 * explore::kPerQuickStep};
}

std::optional<explore::CellDraft> late_retry_cell(const explore::PlanContext& context,
                                                  const explore::Situation& at) {
  return explore::CellDraft{{explore::with_parameter(at.aim, kForMs, context.scope.pause_ms)},
                            explore::kOnceEach - 1};
}

FaultTraits duplicate_traits() {
  return {.name = kDuplicate,
          .summary = "Send a few new requests, each of them several times at once.",
          .proof =
              "The history has two overlapping, answered copies of a request, and the service "
              "accepted one of them.",
          .verb = "Send duplicate requests from",
          .noun = "duplicate-request fault",
          .in_timeline = "sends new requests several times at once",
          .effect = FaultEffect::Workload,
          .targets = {FaultTarget::Client},
          .recoveries = {targets::RecoverHow::None},
          .workload_target = explore::kClientTarget};
}

FaultTraits late_retry_traits() {
  return {.name = kLateRetry,
          .summary = "Send requests again that were accepted at least `for_ms` ago.",
          .proof = "The history has such a retry, and the service's answer to it.",
          .verb = "Send late retries from",
          .noun = "late-retry fault",
          .in_timeline = "sends accepted requests again",
          .effect = FaultEffect::Workload,
          .targets = {FaultTarget::Client},
          .recoveries = {targets::RecoverHow::None},
          .parameters = {{kForMs, 1, kMostAgeMs}},
          .workload_target = explore::kClientTarget};
}

}  // namespace

void register_client_faults(experiment::Registry& registry) {
  add_fault(registry, std::make_shared<RepeatedRequests>(Repetition::AtOnce, duplicate_traits()),
            kClientWording);
  add_fault(registry, std::make_shared<RepeatedRequests>(Repetition::Later, late_retry_traits()));
  add_cells(registry, {kDuplicate, {explore::Site::Client}, duplicate_cell},
            {.listed_with = experiment::KindGroup::Client});
  add_cells(
      registry,
      {kLateRetry, {explore::Site::Client}, late_retry_cell, explore::KindRole::LateRetry},
      {.longest_ms = experiment::kLongestWaitMs, .listed_with = experiment::KindGroup::Client});
}

}  // namespace roulette::chaos::fault
