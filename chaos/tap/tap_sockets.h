// The sockets of a tap: those on which it listens, and its connections to the server.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "chaos/tap/tap_address.h"
#include "common/base/result.h"
#include "common/runtime/descriptor.h"

namespace roulette::chaos::tap {

// Preflight where an address is taken.
[[nodiscard]] Result<std::vector<runtime::Descriptor>> listen_on_all(
    const std::vector<SocketAddress>& addresses);
[[nodiscard]] Result<runtime::Descriptor> listen_control(const std::string& path);

// A socket that is connecting to the first address that does not refuse; on loopback a refusal is
// there at once. The last one is returned in any case, for its link to pass the refusal on.
// `mark`: for SO_MARK, unless it is 0.
[[nodiscard]] runtime::Descriptor connect_first(const std::vector<SocketAddress>& addresses,
                                                std::uint32_t mark);
void send_at_once(int socket);
// The other side gets a reset now, although the descriptor stays open.
void abort_connection(int socket);

// Raises the limit of open files as far as that is allowed and needed: two for a connection.
[[nodiscard]] std::size_t room_for_links();

}  // namespace roulette::chaos::tap
