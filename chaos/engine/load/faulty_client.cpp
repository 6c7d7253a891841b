// See faulty_client.h.
#include "chaos/engine/load/faulty_client.h"

#include <algorithm>
#include <string>
#include <utility>

#include "chaos/fault/duplicate_pace.h"
#include "chaos/fault/injection.h"
#include "chaos/fault/operation_control.h"

namespace roulette::chaos::engine {
namespace {

constexpr Duration kCheckEvery = milliseconds(10);
constexpr Duration kLongestFault = seconds(15);  // a run waits 60 s for the end of a fault
constexpr const char* kLoadEnded = "the load ended before the fault could be injected";

// Four, so that two endpoints, or a balancer's two replicas, each have a race of their own too.
constexpr std::size_t kFewestCopies = 4, kMostCopies = 16;

// A crash may lose the record of what was accepted just before it, or of what it interrupted.
constexpr std::size_t kKeptBeforeFault = 2, kKeptAfterFault = 2, kMostKept = 64;
constexpr std::size_t kRetriesAtOnce = 4;
constexpr std::size_t kTriesPerEndpoint = 2;

}  // namespace

struct FaultyClient::Race {
  fault::Injection& run;
  std::size_t started = 0, open = 0;  // operations
  Instant last_start{};
};

struct FaultyClient::Retries {
  struct Due {
    workload::Operation operation;
    std::size_t endpoint = 0, tries = 0;
  };
  fault::Injection& run;
  std::deque<Due> due = {};
  std::size_t open = 0;
};

FaultyClient::FaultyClient(Load& load, std::function<std::uint64_t()> faults_injected)
    : load_(load), faults_injected_(std::move(faults_injected)) {
  load_.watch_accepted([this](const AcceptedOperation& accepted) { note_accepted(accepted); });
}

// ---- duplicate ----

void FaultyClient::duplicate(fault::Injection& run) {
  if (load_.stopped()) return run.give_up(kLoadEnded);
  if (run.take_effect()) advance(std::make_shared<Race>(Race{run}));
}

// Copies race only if their connections are in the same state, so the operations take turns. Open
// connections give the smallest gap, once the first operation has opened enough of them. New ones
// reach different replicas behind a TCP balancer, and are separate also with HTTP/2.
void FaultyClient::advance(const std::shared_ptr<Race>& race) {
  fault::Injection& run = race->run;
  if (load_.stopped()) return run.finish();
  const fault::RaceStep step =
      fault::next_race_step({race->started, race->open, run.now() - Instant{run.facts.sent_us},
                             run.now() - race->last_start, load_.saturated()});
  if (step == fault::RaceStep::EndTooEarly) {
    run.facts.seen.texts[fault::kSeenEndedBy] = "backlog";
    run.doubt("the service's backlog left no room for a third operation");
  }
  if (step == fault::RaceStep::End || step == fault::RaceStep::EndTooEarly) return run.finish();
  if (step == fault::RaceStep::Start) {
    race->last_start = run.now();
    ++race->open;
    const bool own_connections = ++race->started % 2 == 0;
    load_.request_copies({.count = std::clamp(load_.endpoints(), kFewestCopies, kMostCopies),
                          .own_connections = own_connections,
                          .sent =
                              [&run](const std::string& key) {
                                run.facts.seen.lists[fault::kSeenKeys].push_back(key);
                              },
                          .answered = [race] { --race->open; }});
  }
  run.after(kCheckEvery, [this, race] { advance(race); });
}

// ---- late-retry ----

void FaultyClient::note_accepted(const AcceptedOperation& accepted) {
  note_faults();
  if (!oldest_) {
    oldest_ = accepted;
  } else if (wanted_after_fault_ > 0) {
    --wanted_after_fault_;
    near_faults_.push_back(accepted);
  } else {
    newest_.push_back(accepted);
  }
  if (newest_.size() > kKeptBeforeFault) newest_.pop_front();
  while (near_faults_.size() > kMostKept) near_faults_.pop_front();
}

void FaultyClient::note_faults() {
  const std::uint64_t injected = faults_injected_();
  if (std::exchange(faults_noted_, injected) == injected) return;
  near_faults_.insert(near_faults_.end(), newest_.begin(), newest_.end());
  newest_.clear();
  wanted_after_fault_ = kKeptAfterFault;
}

void FaultyClient::retry_late(Duration age, fault::Injection& run) {
  if (load_.stopped())
    return run.give_up("the load ended before an accepted request was `for_ms` old");
  const auto is_old = [&](const AcceptedOperation& one) { return run.now() - one.at >= age; };
  if (!oldest_ || !is_old(*oldest_))
    return run.after(kCheckEvery * 5, [this, age, &run] { retry_late(age, run); });
  note_faults();
  const auto retries = std::make_shared<Retries>(Retries{run});
  // At the next endpoint: a replica may know only the keys that it accepted itself.
  retries->due.push_back({oldest_->operation, oldest_->endpoint + 1});
  for (; !near_faults_.empty() && is_old(near_faults_.front()); near_faults_.pop_front())
    retries->due.push_back({near_faults_.front().operation, near_faults_.front().endpoint + 1});
  if (run.take_effect()) advance(retries);
}

void FaultyClient::advance(const std::shared_ptr<Retries>& retries) {
  fault::Injection& run = retries->run;
  if (load_.stopped() || (retries->due.empty() && retries->open == 0) ||
      run.now() - Instant{run.facts.sent_us} >= kLongestFault)
    return run.finish();
  while (!retries->due.empty() && retries->open < kRetriesAtOnce) send_next(retries);
  run.after(kCheckEvery, [this, retries] { advance(retries); });
}

void FaultyClient::send_next(const std::shared_ptr<Retries>& retries) {
  const Retries::Due one = std::move(retries->due.front());
  retries->due.pop_front();
  if (one.tries == 0) retries->run.facts.seen.lists[fault::kSeenKeys].push_back(one.operation.key);
  ++retries->open;
  const std::size_t endpoints = load_.endpoints();
  load_.send_once(
      one.endpoint % endpoints, one.operation,
      [retries, one, endpoints](const Result<workload::Answer>& answer) {
        --retries->open;
        if (answer && fault::is_from_service(answer->outcome != workload::ReplyOutcome::Unknown,
                                             answer->status))
          return;
        if (one.tries + 1 < kTriesPerEndpoint * endpoints)
          retries->due.push_back({one.operation, one.endpoint + 1, one.tries + 1});
      });
}

}  // namespace roulette::chaos::engine
