// See part_control.h.
#include "chaos/targets/system/part_control.h"

#include "chaos/experiment/registry.h"
#include "chaos/targets/system/capabilities.h"
#include "common/base/assert.h"

namespace roulette::chaos::targets {

std::unique_ptr<PartControl> control_of(const PartContext& context) {
  const experiment::PartTarget& target = context.plan.target;
  ROULETTE_ASSERT(context.places != nullptr || !target.remote);
  std::unique_ptr<PartControl> control =
      experiment::registry().at<PartRunner>(target.runner).make(context);
  // A file's faults were accepted for what its kinds declare.
  ROULETTE_ASSERT(!target.pausable || control->as<Pausable>() != nullptr);
  ROULETTE_ASSERT(!target.removable || control->as<Removable>() != nullptr);
  ROULETTE_ASSERT(!target.replaces_images || control->as<ReplacesImages>() != nullptr);
  ROULETTE_ASSERT(!target.on_nodes || control->as<OnNodes>() != nullptr);
  ROULETTE_ASSERT(!target.own_network || control->as<Located>() != nullptr);
  ROULETTE_ASSERT(!target.runs_probes || control->as<ReportsReadiness>() != nullptr);
  ROULETTE_ASSERT(target.supervised || control->as<Launchable>() != nullptr);
  ROULETTE_ASSERT(!target.started_by_run || control->as<Stoppable>() != nullptr);
  ROULETTE_ASSERT(!context.plan.needs.intercepts_calls() ||
                  control->as<Interceptable>() != nullptr);
  return control;
}

}  // namespace roulette::chaos::targets
