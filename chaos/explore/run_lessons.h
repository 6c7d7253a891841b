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
  std::uint32_t lease_ms = 0;     // see stalls.h; only a run that passed shows one
  std::vector<Step> seldom = {};  // see RecoveryCalls
};

// The sentence of seldom_call_sentences() that this cell makes untrue; empty if there is none.
[[nodiscard]] std::string sentence_outdated_by(const Cell& cell);
// For "Not covered": the seldom calls at which none of these cells ends. Names may be random, so
// only a few are named.
[[nodiscard]] std::vector<std::string> seldom_call_sentences(const RunLessons& lessons,
                                                             const std::vector<Cell>& cells);

// The parts in scope whose recovery gets no kills at system calls: see has_own_work(). No member of
// a quorum is among them.
[[nodiscard]] std::vector<std::string> parts_without_own_work(const Topology& topology,
                                                              const WorkloadCells& workload,
                                                              const Observation& observation);

[[nodiscard]] Result<RunLessons> read_lessons(const experiment::Experiment& explored,
                                              const WorkloadCells& workload,
                                              const Exploration& exploration, const RunEntry& run,
                                              const std::string& run_dir);

}  // namespace roulette::chaos::explore
