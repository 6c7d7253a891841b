// Parts on other hosts, reached through the user's own `ssh`.
#pragma once

#include <memory>

#include "chaos/targets/agent/service.h"
#include "chaos/targets/system/part_control.h"
#include "chaos/targets/system/places.h"

namespace roulette::chaos::targets::host {

// An agent on each host of the file. A host's key must be known already.
[[nodiscard]] std::unique_ptr<PlaceConnection> ssh_hosts(Places& places);
// Of a part of any kind on one of them.
[[nodiscard]] std::unique_ptr<PartControl> host_control(const PartContext& context);
// The agent's side of it.
[[nodiscard]] std::unique_ptr<agent::Service> part_service(agent::Session& session);

}  // namespace roulette::chaos::targets::host
