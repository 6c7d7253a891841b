// What the records of a run with faults show of the system, beyond the observation.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "chaos/experiment/explore_scope.h"
#include "chaos/explore/observe/recovery_calls.h"
#include "chaos/explore/outcome.h"
#include "chaos/explore/repairs.h"
#include "chaos/explore/workload_cells.h"

namespace roulette::chaos::explore {

// Only a run that passed has any.
struct PauseLessons {
  std::uint32_t lease_ms = 0;                // see stalls.h
  CellRules takeovers = {};                  // the pauses that a takeover has ended
  CellRules answered = {}, unanswered = {};  // pauses of senders; see StallingPauses
};

struct RunLessons {
  std::vector<ProvokedStep> provoked;
  PauseLessons pauses = {};
  std::vector<UntriedCall> untried = {};
  std::vector<CellTrigger> early_hits = {};  // of RecoveryCalls::early_rules
  RunRepairs repairs = {};
};

// Whether a pass rests on the lessons of this run.
[[nodiscard]] inline bool has_binding_lessons(const RunEntry& run) {
  return run.verdict == "pass" && !run.cells.empty();
}

// The parts in scope whose recovery gets no kills at system calls: see has_own_work(). No member of
// a quorum is among them.
[[nodiscard]] std::vector<std::string> parts_without_own_work(const Topology& topology,
                                                              const WorkloadCells& workload,
                                                              const Observation& observation);

// For a run that passed. If it could not record the calls of a part's recovery, its cells count as
// not tried, so that they are tried again.
[[nodiscard]] Status reject_if_not_intercepted(const experiment::ExploreScope& scope,
                                               const WorkloadCells& workload,
                                               const Exploration& exploration,
                                               const std::string& run_dir, RunOutcome& outcome);

// An error too if the run holds a cell that reject_if_not_intercepted() rejects.
[[nodiscard]] Result<RunLessons> read_lessons(const experiment::Experiment& explored,
                                              const WorkloadCells& workload,
                                              const Exploration& exploration, const RunEntry& run,
                                              const std::string& run_dir);
// Only the `repairs` of those lessons, which need none of the run's large records.
[[nodiscard]] Result<RunRepairs> read_repairs(const experiment::ExploreScope& scope,
                                              const WorkloadCells& workload,
                                              const Exploration& exploration, const RunEntry& run,
                                              const std::string& run_dir);
// Likewise, only their `pauses`.
[[nodiscard]] Result<PauseLessons> read_pause_lessons(const WorkloadCells& workload,
                                                      const Exploration& exploration,
                                                      const RunEntry& run,
                                                      const std::string& run_dir);

}  // namespace roulette::chaos::explore
