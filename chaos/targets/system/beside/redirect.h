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

}  // namespace roulette::chaos::targets
