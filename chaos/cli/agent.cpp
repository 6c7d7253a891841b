// `roulette agent`: acts for a run on another host or on a Kubernetes node.
#include "chaos/cli/command.h"
#include "chaos/targets/host/ssh_host.h"
#include "chaos/targets/kubernetes/nodes/node_agents.h"
#include "chaos/targets/system/beside/tap_service.h"
#include "chaos/targets/system/network/part_network.h"

namespace roulette::chaos::cli {
namespace {

Result<int> agent_command() {
  const Status served = targets::agent::serve({{"container", targets::container_service},
                                               {"keeper", targets::keeper_service},
                                               {"network", targets::network_service},
                                               {"tap", targets::tap_service}});
  return served ? Result<int>(kExitPass) : served.error();
}

const Registration kAgentCommand(Task::Write, "agent", [](Command& c) {
  c.summary = "Act for a run on another host or node; the run starts this by itself";
  c.example = "roulette agent";
  c.action = agent_command;
});

}  // namespace
}  // namespace roulette::chaos::cli
