// The messages and system calls of a procedure, or of the first start of a build, as a run with
// `observe: true` saw them several times.
//
// Invariant: a pass that gets no step is named in one of the two lists, unless it belongs to the
// load, or did not happen each time at a point that the load has too.
#pragma once

#include <string>
#include <vector>

#include "chaos/explore/explored_kind.h"
#include "chaos/explore/observe/passes.h"

namespace roulette::chaos::fault::procedure {

struct ObservedStep {
  explore::CellTrigger trigger;
  explore::Pass pass;       // of the last time
  bool is_own = false;      // no operation has its point
  bool in_command = false;  // each time, it came before `answered_us` of its period
};

struct ObservedSteps {
  std::vector<ObservedStep> steps;
  std::vector<std::string> only_first;  // points that only the first time passed
  std::vector<std::string> left_out;    // points of timers, and passes that are rare or too many
};

// `times`: in the order of time.
[[nodiscard]] Result<ObservedSteps> read_observed_steps(const experiment::Experiment& explored,
                                                        const explore::PlanContext& context,
                                                        const std::string& run_dir,
                                                        std::vector<explore::Period> times);

}  // namespace roulette::chaos::fault::procedure
