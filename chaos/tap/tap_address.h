// Where a tap listens and where it leads: 127.0.0.1:PORT, [::1]:PORT or localhost:PORT.
//
// Invariant: only server_addresses(), ip_address() and original_address() return an address beyond
// loopback. No name service is asked.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <sys/socket.h>

#include "common/base/result.h"
#include "common/runtime/descriptor.h"

namespace roulette::chaos::tap {

struct SocketAddress {
  sockaddr_storage storage{};
  [[nodiscard]] const sockaddr* get() const { return reinterpret_cast<const sockaddr*>(&storage); }
  [[nodiscard]] socklen_t size() const;
  // One spelling for each address: "127.0.0.1:80", also if it is mapped to IPv6; "[::1]:80".
  [[nodiscard]] std::string text() const;
};

// Usage error for a path that does not fit.
[[nodiscard]] Result<SocketAddress> unix_address(const std::string& path);
// A socket that does not block and does not listen yet; on failure, see errno.
[[nodiscard]] runtime::Descriptor bound_socket(const SocketAddress& address);
// The text of a socket's two ends; empty if it has none.
[[nodiscard]] std::string local_address(int socket);
[[nodiscard]] std::string remote_address(int socket);

// For `localhost` there are two, IPv4 first. Usage error for anything that is not loopback.
[[nodiscard]] Result<std::vector<SocketAddress>> loopback_addresses(std::string_view text);
// The same, or one IP address of another machine: the server of a tap beside a remote part.
[[nodiscard]] Result<std::vector<SocketAddress>> server_addresses(std::string_view text);
// Whether it is NAME:PORT with a name other than loopback's, which only an agent can resolve.
[[nodiscard]] bool has_server_name(std::string_view text);
// Nothing unless `ip` is an IP address, without brackets.
[[nodiscard]] std::optional<SocketAddress> ip_address(const std::string& ip, std::uint16_t port);
// Where the client of an accepted socket wanted to go. Nothing unless a rule has redirected it.
[[nodiscard]] std::optional<SocketAddress> original_address(int socket);
// Port 0 on loopback, in the family of each address.
[[nodiscard]] std::vector<SocketAddress> free_loopback_ports(
    const std::vector<SocketAddress>& like);
// Whether the texts are equal or share a loopback address.
[[nodiscard]] bool same_place(std::string_view a, std::string_view b);

}  // namespace roulette::chaos::tap
