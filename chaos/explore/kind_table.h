// The kinds of fault that can be explored with any workload.
//
// Invariant: no other file of the planner or the search names a kind.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "chaos/explore/explored_kind.h"

namespace roulette::chaos::explore {

// Those of the table, then those of the workload. They point into `workload`.
[[nodiscard]] std::vector<const ExploredKind*> explored_kinds(const WorkloadCells& workload);
// Null if it is not explored.
[[nodiscard]] const ExploredKind* find_kind(const WorkloadCells& workload, const std::string& name);

[[nodiscard]] KindRole role_of(const WorkloadCells& workload, const Cell& cell);
// A crash without a second fault.
[[nodiscard]] bool is_plain_crash(const WorkloadCells& workload, const Cell& cell);

// For a kind whose cell begins with a crash. Nothing if the scope allows none.
[[nodiscard]] std::optional<CellRule> crash_rule(const PlanContext& context, CellRule aim,
                                                 std::uint32_t down_ms);
// Whether crash_rule() returns one.
[[nodiscard]] bool allows_crash(const experiment::ExploreScope& scope);

}  // namespace roulette::chaos::explore
