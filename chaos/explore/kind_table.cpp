// See kind_table.h.
#include "chaos/explore/kind_table.h"

#include "chaos/experiment/registry.h"
#include "chaos/explore/workload_cells.h"

namespace roulette::chaos::explore {

std::vector<const ExploredKind*> explored_kinds(const WorkloadCells& workload) {
  std::vector<const ExploredKind*> out;
  for (const auto& [name, kind] : experiment::registry().all<ExploredKind>()) out.push_back(kind);
  for (const ExploredKind& kind : workload.kinds) out.push_back(&kind);
  return out;
}

const ExploredKind* find_kind(const WorkloadCells& workload, const std::string& name) {
  if (const auto* kind = experiment::registry().find<ExploredKind>(name)) return kind;
  const auto own = std::ranges::find(workload.kinds, name, &ExploredKind::name);
  return own == workload.kinds.end() ? nullptr : &*own;
}

KindRole role_of(const WorkloadCells& workload, const Cell& cell) {
  const ExploredKind* kind = find_kind(workload, kind_of(cell.rules));
  return kind == nullptr ? KindRole::Other : kind->role;
}

const ExploredKind* allowed_kind(const experiment::ExploreScope& scope, KindRole role) {
  for (const auto& [name, kind] : experiment::registry().all<ExploredKind>()) {
    if (kind->role == role && scope.allows(name)) return kind;
  }
  return nullptr;
}

bool allows_crash(const experiment::ExploreScope& scope) {
  return allowed_kind(scope, KindRole::Crash) != nullptr;
}

}  // namespace roulette::chaos::explore
