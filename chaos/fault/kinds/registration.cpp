// See registration.h, and fault_kind.h for the two functions that read the table.
#include "chaos/fault/kinds/registration.h"

#include <utility>

#include "chaos/fault/client_control.h"

namespace roulette::chaos::fault {
namespace {

struct RegisteredFault {
  std::shared_ptr<const FaultKind> kind;
};

}  // namespace

void add_fault(experiment::Registry& registry, std::shared_ptr<const FaultKind> kind,
               std::span<const judge::Wording> wording) {
  ROULETTE_ASSERT(!kind->targets.empty() && !kind->recoveries.empty());
  ROULETTE_ASSERT(kind->workload_target.empty() == (kind->effect != FaultEffect::Workload));
  // The judge would not look for the fault in the client's history.
  ROULETTE_ASSERT(!kind->applies_to(FaultTarget::Client) ||
                  dynamic_cast<const ClientFault*>(kind.get()) != nullptr);
  const std::string name = kind->name;
  registry.add(name, RegisteredFault{std::move(kind)});
  if (!wording.empty()) registry.add(name, judge::WordingTable{wording});
}

void add_cells(experiment::Registry& registry, explore::ExploredKind cells,
               experiment::ScopeKind scope) {
  const std::string name = cells.name;
  scope.name = name;
  registry.add(name, std::move(scope));
  registry.add(name, std::move(cells));
}

std::vector<const FaultKind*> fault_table() {
  std::vector<const FaultKind*> out;
  for (const auto& [name, entry] : experiment::registry().all<RegisteredFault>())
    out.push_back(entry->kind.get());
  return out;
}

const FaultKind* find_fault(std::string_view name) {
  const auto* entry = experiment::registry().find<RegisteredFault>(name);
  return entry == nullptr ? nullptr : entry->kind.get();
}

}  // namespace roulette::chaos::fault
