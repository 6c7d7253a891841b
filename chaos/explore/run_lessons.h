// What the records of a run with faults show of the system, beyond the observation.
//
// Invariant: the planner and `verify` read the same, so it is part of the format of explore.json.
#pragma once

#include <cstdint>
#include <filesystem>
#include <set>
#include <string>
#include <vector>

#include "chaos/explore/observe/recovery_calls.h"
#include "chaos/explore/workload_cells.h"

namespace roulette::chaos::explore {

struct RunLessons {
  std::vector<ProvokedStep> provoked;
  std::uint32_t lease_ms = 0;  // see stalls.h; only a run that passed shows one
  std::vector<UntriedCall> untried = {};
};

// The sentence of untried_call_sentences() that this cell makes untrue; empty if there is none.
[[nodiscard]] std::string sentence_outdated_by(const Cell& cell);
// For "Not covered": the untried calls at which none of these cells ends. Names may be random, so
// only a few are named.
[[nodiscard]] std::vector<std::string> untried_call_sentences(const RunLessons& lessons,
                                                              const std::vector<Cell>& cells);
// Adds the parts that made those calls.
void note_untried_parts(const RunLessons& lessons, const std::vector<Cell>& cells,
                        std::set<std::string>& parts);
// `untested` of a pass whose runs have noted these parts.
[[nodiscard]] std::string with_untried_calls(std::string untested,
                                             const std::set<std::string>& parts,
                                             std::uint64_t version);
// Whether a pass rests on the lessons of this run.
[[nodiscard]] inline bool has_binding_lessons(const RunEntry& run) {
  return run.verdict == "pass" && !run.cells.empty();
}

// The parts in scope whose recovery gets no kills at system calls: see has_own_work(). No member of
// a quorum is among them.
[[nodiscard]] std::vector<std::string> parts_without_own_work(const Topology& topology,
                                                              const WorkloadCells& workload,
                                                              const Observation& observation);

[[nodiscard]] Result<RunLessons> read_lessons(const experiment::Experiment& explored,
                                              const WorkloadCells& workload,
                                              const Exploration& exploration, const RunEntry& run,
                                              const std::string& run_dir);

// with_untried_calls() for an exploration in this folder, whose last run has just made it a pass.
[[nodiscard]] Result<std::string> untested_of_pass(const experiment::Experiment& explored,
                                                   const WorkloadCells& workload,
                                                   const Exploration& exploration,
                                                   const std::filesystem::path& folder);

}  // namespace roulette::chaos::explore
