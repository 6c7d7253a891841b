// Parts on other hosts, reached through the user's own `ssh`.
#pragma once

#include <memory>
#include <string>

#include "chaos/targets/agent/service.h"
#include "chaos/targets/system/keeper.h"

namespace roulette::chaos::targets {

// Blocks. The host's key must be known already.
[[nodiscard]] Result<std::unique_ptr<agent::Link>> open_host(runtime::EventLoop& loop,
                                                             const experiment::HostPlan& host,
                                                             bool needs_nft);
// `places` is not open yet when this is called. `log` takes the output of what is started.
[[nodiscard]] std::unique_ptr<Keeper> host_keeper(const experiment::PartPlan& part, Places& places,
                                                  const std::string& log);
// The agent's side of it.
[[nodiscard]] std::unique_ptr<agent::Service> keeper_service(agent::Session& session);

}  // namespace roulette::chaos::targets
