// Which failures and cells probably have the cause of a finding that is already known.
//
// Invariant: this only saves repetitions and orders cells. It holds no cell, and hides no failure.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "chaos/explore/outcome.h"
#include "chaos/explore/workload_cells.h"

namespace roulette::chaos::explore {

// Whether the cell does to the same kind of victim what a cell of a repeated finding has done.
[[nodiscard]] bool repeats_known_cause(const WorkloadCells& workload,
                                       const Exploration& exploration, const Cell& cell);

// The index of another repeated finding with the same invariant and code, and with the same
// mechanism or such cells.
[[nodiscard]] std::optional<std::size_t> known_cause_of(const WorkloadCells& workload,
                                                        const Exploration& exploration,
                                                        const ExplorationFinding& finding);

// Makes the cell with the timeline's `earlier_rule` the first suspect, if it is a suspect at all.
void suspect_earlier_fault(const judge::ViolationTimeline& timeline, RunOutcome& outcome);

// Those of its first fault: the one that it has hit, or those that it may hit.
[[nodiscard]] std::vector<std::string> likely_victims(const Observation& observation,
                                                      const Cell& cell);
// The same for all members of a quorum; any other name is a role of its own.
[[nodiscard]] std::string victim_role(const WorkloadCells& workload, const std::string& name);

}  // namespace roulette::chaos::explore
