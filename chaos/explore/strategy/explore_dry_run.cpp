// See explore_dry_run.h.
#include "chaos/explore/strategy/explore_dry_run.h"

#include <algorithm>

#include "chaos/engine/strategy/dry_run.h"
#include "chaos/experiment/section_kind.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/explore/kind_table.h"
#include "chaos/explore/network_cells.h"
#include "chaos/explore/strategy/explore_copies.h"
#include "chaos/explore/topology.h"
#include "chaos/explore/workload_cells.h"
#include "chaos/fault/fault_kind.h"

namespace roulette::chaos::explore {
namespace {

// The system with what the cells of this scope may need of each part.
experiment::SystemPlan with_explored_needs(const experiment::Experiment& explored,
                                           const experiment::ExploreScope& scope) {
  experiment::Experiment without_faults = explored;
  without_faults.faults.clear();
  experiment::SystemPlan out = experiment::with_part_signals(without_faults);
  const WorkloadCells workload = workload_cells(explored);
  const Topology topology = topology_of(explored, scope, workload);
  const Observation nothing_seen;
  for (const ExploredKind* kind : explored_kinds(workload)) {
    if (!scope.allows(kind->name)) continue;
    const bool cuts = cuts_parts({scope, workload, topology, nothing_seen}, *kind);
    for (experiment::PartPlan& part : out.parts) {
      if (!topology.takes_signals(part.name)) continue;
      const bool has_own_cut = part.is_remote() && !topology.is_dependency(part.name);
      part.signals.kill = part.signals.kill || kind->role == KindRole::Crash;
      part.needs.network = part.needs.network || (cuts && has_own_cut);
      part.needs.wipe = part.needs.wipe ||
                        (kind->role == KindRole::Disk && part.data.disposable && !part.is_remote());
    }
  }
  const bool upgrades = std::ranges::all_of(fault::fault_table(), [&scope](const auto* kind) {
    return !kind->switches_build || scope.allows(kind->name);
  });
  for (experiment::PartPlan& part : out.parts) {
    if (!upgrades || !scope.hits(part.name)) continue;
    for (const auto& section : out.sections) section->add_needs(part);
  }
  return out;
}

}  // namespace

Status explore_dry_run(const experiment::Experiment& explored,
                       const experiment::ExploreScope& scope, const ExploreOptions& options) {
  const Status copies = options.copies.value_or(0) > 0 ? check_copies(explored, scope) : Status{};
  const bool has_own_folder = !options.out_dir.empty();
  return targets::both(
      copies, engine::dry_run_with_needs(explored, with_explored_needs(explored, scope),
                                         has_own_folder ? options.out_dir : options.runs_dir,
                                         has_own_folder ? "--out" : "--runs"));
}

}  // namespace roulette::chaos::explore
