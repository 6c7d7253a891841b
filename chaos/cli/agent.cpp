// `roulette agent`: acts for a run on another host or on a Kubernetes node.
#include "chaos/cli/command.h"
#include "chaos/experiment/registry.h"
#include "chaos/targets/system/beside/tap_service.h"
#include "chaos/targets/system/carry/inside.h"
#include "chaos/targets/system/network/part_network.h"

namespace roulette::chaos::cli {
namespace {

Result<int> agent_command() {
  targets::agent::Services services{{targets::kCarryService, targets::carry_service},
                                    {"network", targets::network_service},
                                    {"tap", targets::tap_service}};
  for (const auto& [name, kind] : experiment::registry().all<targets::agent::ServiceKind>())
    services.emplace(name, kind->make);
  const Status served = targets::agent::serve(services);
  return served ? Result<int>(kExitPass) : served.error();
}

const Registration kAgentCommand(Task::Install, "agent", [](Command& c) {
  c.summary = "Act for a run on another host or node; the run starts this by itself";
  c.example = "roulette agent";
  c.action = agent_command;
});

}  // namespace
}  // namespace roulette::chaos::cli
