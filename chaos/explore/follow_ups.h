// The cells that follow from the records of a run: the rest of the plan, from a cell that extends
// it; the search, from the calls that any fault has provoked; and shorter delays of requests.
//
// Invariant: a run that shows nothing new adds nothing, so the search ends.
#pragma once

#include <string>

#include "chaos/explore/plan.h"

namespace roulette::chaos::explore {

// After each run of Purpose::Cells that did not fail, once the exploration has its results.
[[nodiscard]] CellPlan plan_after_run(const experiment::Experiment& explored,
                                      const experiment::ExploreScope& scope,
                                      const WorkloadCells& workload, const Exploration& exploration,
                                      const RunEntry& run, const std::string& run_dir);

// After the same runs. A request that was delayed for longer than its server waits has tested that
// timeout, and not a late request. So each cell of the run that delays a request at that tap gets a
// further cell, with half of the time.
[[nodiscard]] CellPlan shorter_delays(const experiment::Experiment& explored,
                                      const WorkloadCells& workload, const Exploration& exploration,
                                      const RunEntry& run, const judge::Verdict& verdict);

}  // namespace roulette::chaos::explore
