// In the agent: the nftables rules that lead a namespace's connections to a server through a tap.
//
// Invariant: only TCP packets to the server's addresses and port are matched, and never the tap's
// own.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "chaos/tap/tap_address.h"

namespace roulette::chaos::targets {

// SO_MARK of a tap's own connections. kube-proxy, Calico and Cilium use other bits.
inline constexpr std::uint32_t kTapMark = 0x71;

// `listeners` are the tap's addresses. A server without one of its family is left out.
// With `resets_older`, a connection from before the rules is reset when its client next sends on
// it.
[[nodiscard]] std::string redirect_rules(const std::vector<tap::SocketAddress>& servers,
                                         const std::vector<std::string>& listeners,
                                         bool resets_older = true);
// The same for every server outside the namespace that has this port, such as ":5432".
[[nodiscard]] std::string port_redirect_rules(const std::string& port,
                                              const std::vector<std::string>& listeners,
                                              bool resets_older);

// A further chain. A connection to the subnet and port of one of `servers` waits, as if its first
// packet were lost, unless a tap has taken it or it goes to one of `others`. A server that has
// returned with a new address is thus not reached before its tap knows that address.
[[nodiscard]] std::string unknown_server_rules(const std::vector<tap::SocketAddress>& servers,
                                               const std::vector<tap::SocketAddress>& others);

}  // namespace roulette::chaos::targets
