// What the records of a run with faults show of the system, beyond the observation.
//
// Invariant: the planner and `verify` read the same, so it is part of the format of explore.json.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "chaos/explore/observe/provoked.h"
#include "chaos/explore/workload_cells.h"

namespace roulette::chaos::explore {

struct RunLessons {
  std::vector<ProvokedStep> provoked;
  std::uint32_t lease_ms = 0;  // see stalls.h; only a run that passed shows one
};

[[nodiscard]] Result<RunLessons> read_lessons(const experiment::Experiment& explored,
                                              const WorkloadCells& workload,
                                              const Exploration& exploration, const RunEntry& run,
                                              const std::string& run_dir);

}  // namespace roulette::chaos::explore
