// The cells that a run adds to the plan: second faults during a recovery, faults at the calls that
// only a fault provokes, and longer pauses.
//
// Invariant: whatever the run has shown and cannot get a cell becomes one that prevents a pass. A
// run that shows nothing new adds nothing, so the plan reaches a fixed point.
#pragma once

#include <cstddef>
#include <filesystem>

#include "chaos/explore/plan.h"

namespace roulette::chaos::explore {

// The most faults in a row before a cell's last one. There is no limit if that last fault is at a
// system call which every operation makes.
inline constexpr std::ptrdiff_t kMostProvokingFaults = 2;

// After each run that had cells and did not fail, once the exploration has its results. `folder` is
// the exploration's. Search::add() takes the result.
[[nodiscard]] CellPlan plan_after_run(const experiment::Experiment& explored,
                                      const experiment::ExploreScope& scope,
                                      const WorkloadCells& workload, const Exploration& exploration,
                                      const std::filesystem::path& folder, const RunEntry& run);

}  // namespace roulette::chaos::explore
