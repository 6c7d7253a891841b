// In the agent: the connections to a tap's server that were open before the tap.
//
// Invariant: only established TCP connections to these addresses are touched, and none of the
// agent's own. Both ends learn of a reset.
#pragma once

#include <string>
#include <vector>

#include "chaos/tap/tap_address.h"

#include <sys/types.h>

namespace roulette::chaos::targets {

// `thread` is one of this process, in the connections' network namespace.
[[nodiscard]] bool has_connections_to(pid_t thread, const std::vector<tap::SocketAddress>& servers);
// The other machines to whose `port`, such as ":5432", there is a connection.
[[nodiscard]] std::vector<tap::SocketAddress> servers_with_port(pid_t thread,
                                                                const std::string& port);
// The rule of redirect_rules() resets only the client. A database would then keep the open
// transaction of that connection, with its locks, for hours. This needs the right to trace the
// client; without it, only that rule applies.
void reset_connections_to(pid_t thread, const std::vector<tap::SocketAddress>& servers);

}  // namespace roulette::chaos::targets
