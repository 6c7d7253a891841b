// The kinds of target: see keeper.h.
#include "chaos/target/system/keeper.h"

#include "chaos/target/system/local_keeper.h"
#include "chaos/target/system/restarter.h"

namespace roulette::system {

std::unique_ptr<Keeper> keeper_of(const chaos::PartPlan& part, const std::string& log) {
  if (!part.unit.empty()) return restarted_keeper(part, systemd_unit(part.unit));
  if (!part.container.empty())
    return restarted_keeper(part, engine_container(part.container, part.engine));
  if (!part.command.empty()) return command_keeper(part, log);
  return pid_file_keeper(part, log);
}

}  // namespace roulette::system
