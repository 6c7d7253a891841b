// The kinds of target: see keeper.h.
#include "chaos/targets/system/keeper.h"

#include "chaos/targets/host/ssh_host.h"
#include "chaos/targets/kubernetes/pod_keeper.h"
#include "chaos/targets/local/local_keeper.h"
#include "chaos/targets/system/restarter.h"
#include "common/base/assert.h"

namespace roulette::chaos::targets {

std::unique_ptr<Keeper> keeper_of(const experiment::PartPlan& part, const std::string& log,
                                  Places* places) {
  ROULETTE_ASSERT(places != nullptr || !part.is_remote());
  if (part.pods) return pod_keeper(part, *places);
  if (!part.host.empty()) return host_keeper(part, *places, log);
  return local_keeper_of(part, log);
}

std::unique_ptr<Keeper> local_keeper_of(const experiment::PartPlan& part, const std::string& log) {
  if (!part.unit.empty()) return restarted_keeper(part, systemd_unit(part.unit));
  if (!part.container.empty())
    return restarted_keeper(part, engine_container(part.container, part.engine));
  if (!part.command.empty()) return command_keeper(part, log);
  return pid_file_keeper(part, log);
}

}  // namespace roulette::chaos::targets
