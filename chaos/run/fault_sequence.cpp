// See fault_sequence.h.
#include "chaos/run/fault_sequence.h"

#include <string>

namespace roulette::chaos {

using Stage = FaultEngine::Stage;

FaultSequence::FaultSequence(const Experiment& experiment, const Schedule& schedule,
                             FaultEngine& faults, const Workload& workload, Duration limit,
                             Instant began)
    : experiment_(experiment),
      schedule_(schedule),
      faults_(faults),
      workload_(workload),
      limit_(limit),
      since_(began + seconds(experiment.workload.undisturbed_s)),
      recovered_(began) {}

void FaultSequence::advance(Instant now) {
  if (finished_ || now < since_) return;
  if (pending_) await_injection(now);
  if (!pending_) await_success(now);
}

void FaultSequence::await_injection(Instant now) {
  if (faults_.stage(next_ - 1) == Stage::Pending) {
    const std::uint32_t wait_ms = experiment_.sequence->wait_ms;
    // A second fault is meant for the recovery, however long the workload is suspended.
    const Duration spent = is_second_fault(next_ - 1) ? now - since_ : waited(now);
    if (spent < milliseconds(wait_ms)) return;
    faults_.give_up(next_ - 1, "it was not reached within " + std::to_string(wait_ms) + " ms");
  }
  pending_ = false;
  since_ = recovered_ = now;
  if (faults_.stage(next_ - 1) != Stage::GivenUp) {
    if (is_second_fault(next_)) begin_next(now);
    return;
  }
  while (is_second_fault(next_)) faults_.give_up(next_++, "the fault before it was not injected");
}

void FaultSequence::await_success(Instant now) {
  for (std::size_t i = next_; i > 0; --i) {
    if (faults_.stage(i - 1) == Stage::Injected) since_ = recovered_ = now;
    if (!is_second_fault(i - 1)) break;
  }
  const std::optional<Instant> success = workload_.newest_success();
  if (success && *success >= recovered_ && recovered_ < now) {
    finished_ = next_ == schedule_.instances.size();
    if (!finished_ && workload_.admits_fault()) begin_next(now);
  } else if (waited(now) >= limit_) {
    finished_ = true;
    const std::string why = "it was not tried, because no new operation succeeded within " +
                            std::to_string(limit_.us / 1'000'000) + " s before its turn";
    for (; next_ < schedule_.instances.size(); ++next_) faults_.give_up(next_, why);
  }
}

void FaultSequence::begin_next(Instant now) {
  pending_ = true;
  since_ = now;
  faults_.make_due(next_++);
}

bool FaultSequence::is_second_fault(std::size_t index) const {
  return index < schedule_.instances.size() &&
         experiment_.faults.at(schedule_.instances[index].rule).during_recovery;
}

Duration FaultSequence::waited(Instant now) const {
  return (now - since_) - workload_.suspended_since(since_);
}

}  // namespace roulette::chaos
