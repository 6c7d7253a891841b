// See plug_in.h.
#include "chaos/targets/compose/plug_in.h"

#include "chaos/experiment/retest_keys.h"
#include "chaos/experiment/stack_declaration.h"
#include "chaos/targets/compose/compose_file.h"
#include "chaos/targets/compose/inside/container_supervisor.h"
#include "chaos/targets/compose/inside/project_guard.h"
#include "chaos/targets/compose/project.h"
#include "chaos/targets/compose/project_connection.h"
#include "chaos/targets/compose/project_folder.h"
#include "chaos/targets/compose/service_control.h"

namespace roulette::chaos::targets::compose {
namespace {

experiment::RetestKeys compose_retest_keys() {
  using experiment::KeyRule;
  experiment::RetestKeys out;
  out.rules = {
      {KeyRule::Subset, "compose.ignore compose.without"},
      {KeyRule::Switch, "parts.*.service.health_check"},
      // These choose the containers that are hit, and a new build changes none of them.
      {KeyRule::Target, "parts.*.service parts.*.service.name parts.*.service.replica"},
      // Another stack can have other programs under the same names.
      {KeyRule::Target, "compose.file compose.project compose.engine"},
      // These change which services run, and the state in which the load finds them.
      {KeyRule::Unclear, "compose.profiles compose.restart_clients compose.share compose.allow"},
      // These say how to start and reach the stack.
      {KeyRule::Free, "compose.publish compose.up_within_s compose.agent_image"}};
  out.instance_counts = {"service.replicas"};
  return out;
}

}  // namespace

void register_compose(experiment::Registry& registry) {
  registry.add(kComposeKey, compose_kind());
  registry.add(kComposeKey, compose_retest_keys());
  registry.add(kComposeKey, PlaceRunner{project_connection});
  registry.add(kComposeKey,
               experiment::StackKind{compose_stack, experiment_in_compose_file, left_projects});
  registry.add(kComposeKey, experiment::StackDeclaration{declared_system});
  registry.add(kServiceKey, service_kind());
  registry.add(kServiceKey, PartRunner{service_control});
  registry.add(kComposeAgentService, agent::ServiceKind{container_supervisor});
  registry.add(kGuardService, agent::ServiceKind{project_guard});
}

}  // namespace roulette::chaos::targets::compose
