// Tries the faults of a file with `sequence` one at a time, in the file's order.
//
// Invariant: a fault becomes due only when the one before it is over and an operation that was
// requested after that has succeeded, so each fault meets a working system. If none succeeds, the
// remaining faults are not tried. A fault with `during_recovery` is the exception: it is due as
// soon as the one before it has been injected.
#pragma once

#include <cstddef>

#include "chaos/run/faults.h"
#include "chaos/workload/workload.h"

namespace roulette::chaos {

class FaultSequence {
 public:
  // `limit`: how long the system has to recover from a fault and complete an operation.
  FaultSequence(const Experiment& experiment, const Schedule& schedule, FaultEngine& faults,
                const Workload& workload, Duration limit, Instant began);

  // Call it several times a second.
  void advance(Instant now);
  // Every fault is over or given up, and the system has had its chance to work again.
  [[nodiscard]] bool finished() const { return finished_; }

 private:
  void await_injection(Instant now);
  void await_success(Instant now);
  void begin_next(Instant now);
  [[nodiscard]] bool is_second_fault(std::size_t index) const;
  // Without the time in which the workload itself kept operations from completing.
  [[nodiscard]] Duration waited(Instant now) const;

  const Experiment& experiment_;
  const Schedule& schedule_;
  FaultEngine& faults_;
  const Workload& workload_;
  Duration limit_;
  std::size_t next_ = 0;  // the first fault that has not become due
  bool pending_ = false;  // the one before it is due, and not injected yet
  bool finished_ = false;
  Instant since_;      // when the present wait began
  Instant recovered_;  // when a fault was last seen to be in progress
};

}  // namespace roulette::chaos
