// The bounds of names that an agent resolves, and of connections that it carries.
#pragma once

#include <cstddef>

#include "common/base/time.h"

namespace roulette::chaos::targets {

inline constexpr Duration kInsideLimit = seconds(8);  // of one question to the agent
inline constexpr Duration kNameServerLimit = seconds(1);
inline constexpr std::size_t kMostNameServers = 3;  // as in resolv.conf(5)
inline constexpr std::size_t kMostSearchDomains = 32;
inline constexpr std::size_t kMostNameAddresses = 100;
inline constexpr std::size_t kMostResolverFileBytes = 1024 * 1024;
inline constexpr std::size_t kMostCarriedNames = 256;
inline constexpr std::size_t kMostSeenServers = 4096;

// Of one direction of one connection: sent to the other end, and not yet written there.
inline constexpr std::size_t kRelayWindowBytes = 256 * 1024;
inline constexpr Duration kRelayTick = milliseconds(25);

}  // namespace roulette::chaos::targets
