// The kinds that an exploration can use: those of the registry, and the workload's own.
//
// Invariant: no file of the planner or the search names a kind.
#pragma once

#include <string>
#include <vector>

#include "chaos/explore/explored_kind.h"

namespace roulette::chaos::explore {

// Those of the registry, then those of `workload`. The cells of one situation have this order.
[[nodiscard]] std::vector<const ExploredKind*> explored_kinds(const WorkloadCells& workload);
// Null if it is not explored.
[[nodiscard]] const ExploredKind* find_kind(const WorkloadCells& workload, const std::string& name);

[[nodiscard]] KindRole role_of(const WorkloadCells& workload, const Cell& cell);

// The first kind of the registry with this role that the scope allows; null if there is none.
[[nodiscard]] const ExploredKind* allowed_kind(const experiment::ExploreScope& scope,
                                               KindRole role);
[[nodiscard]] bool allows_crash(const experiment::ExploreScope& scope);

}  // namespace roulette::chaos::explore
