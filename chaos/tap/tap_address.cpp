// See tap_address.h.
#include "chaos/tap/tap_address.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <cstring>

#include <arpa/inet.h>
#include <netinet/in.h>

#include "common/base/whole_number.h"

namespace roulette::system {
namespace {

constexpr std::size_t kMappedPrefixBytes = 12;  // ::ffff:0:0/96

std::vector<SocketAddress> addresses_of_host(std::string host, std::uint16_t port) {
  std::transform(host.begin(), host.end(), host.begin(),
                 [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
  if (host.ends_with('.')) host.pop_back();
  in_addr four{htonl(INADDR_LOOPBACK)};
  in6_addr six = in6addr_loopback;
  // RFC 6761, 6.3, and the usual names of /etc/hosts.
  if (host == "localhost" || host.ends_with(".localhost") || host == "localhost.localdomain")
    return {socket_address(AF_INET, &four, port), socket_address(AF_INET6, &six, port)};
  if (host == "ip6-localhost" || host == "ip6-loopback") host = "[::1]";
  if (host.starts_with('[') && host.ends_with(']')) {
    if (::inet_pton(AF_INET6, host.substr(1, host.size() - 2).c_str(), &six) != 1) return {};
    if (IN6_IS_ADDR_LOOPBACK(&six)) return {socket_address(AF_INET6, &six, port)};
    if (!IN6_IS_ADDR_V4MAPPED(&six)) return {};
    std::memcpy(&four, &six.s6_addr[kMappedPrefixBytes], sizeof four);
  } else if (::inet_pton(AF_INET, host.c_str(), &four) != 1) {
    return {};
  }
  if ((ntohl(four.s_addr) >> IN_CLASSA_NSHIFT) != IN_LOOPBACKNET) return {};
  return {socket_address(AF_INET, &four, port)};
}

std::string end_of_socket(int socket, int (*get)(int, sockaddr*, socklen_t*)) {
  SocketAddress address;
  socklen_t size = sizeof address.storage;
  if (get(socket, reinterpret_cast<sockaddr*>(&address.storage), &size) != 0) return "";
  return address.text();
}

}  // namespace

socklen_t SocketAddress::size() const {
  return storage.ss_family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6);
}

std::string SocketAddress::text() const {
  const auto written = [](int family, const void* address, in_port_t port) {
    std::array<char, INET6_ADDRSTRLEN> buffer{};
    ::inet_ntop(family, address, buffer.data(), buffer.size());
    const std::string host = buffer.data();
    return (family == AF_INET ? host : "[" + host + "]") + ":" + std::to_string(ntohs(port));
  };
  if (storage.ss_family == AF_INET) {
    sockaddr_in four{};
    std::memcpy(&four, &storage, sizeof four);
    return written(AF_INET, &four.sin_addr, four.sin_port);
  }
  if (storage.ss_family != AF_INET6) return "";
  sockaddr_in6 six{};
  std::memcpy(&six, &storage, sizeof six);
  if (IN6_IS_ADDR_V4MAPPED(&six.sin6_addr))
    return written(AF_INET, &six.sin6_addr.s6_addr[kMappedPrefixBytes], six.sin6_port);
  return written(AF_INET6, &six.sin6_addr, six.sin6_port);
}

SocketAddress socket_address(int family, const void* address, std::uint16_t port) {
  SocketAddress out;
  if (family == AF_INET) {
    sockaddr_in four{};
    four.sin_family = AF_INET;
    four.sin_port = htons(port);
    std::memcpy(&four.sin_addr, address, sizeof four.sin_addr);
    std::memcpy(&out.storage, &four, sizeof four);
  } else {
    sockaddr_in6 six{};
    six.sin6_family = AF_INET6;
    six.sin6_port = htons(port);
    std::memcpy(&six.sin6_addr, address, sizeof six.sin6_addr);
    std::memcpy(&out.storage, &six, sizeof six);
  }
  return out;
}

std::string local_address(int socket) {
  return end_of_socket(socket, ::getsockname);
}
std::string remote_address(int socket) {
  return end_of_socket(socket, ::getpeername);
}

Result<std::vector<SocketAddress>> loopback_addresses(std::string_view text) {
  const auto refuse = [](const std::string& why) {
    return Error{ErrorKind::Usage, why + ": write 127.0.0.1:PORT, [::1]:PORT or localhost:PORT"};
  };
  // Such a text is not repeated: it may hold a password.
  if (text.find('@') != std::string_view::npos)
    return refuse("a tap's address has no user name or password");
  if (text.ends_with('/')) text.remove_suffix(1);
  if (text.find('/') != std::string_view::npos) return refuse("a tap's address is not a URL");
  const std::string quoted = "'" + std::string(text) + "'";
  const std::size_t colon = text.rfind(':');
  if (colon == std::string_view::npos || text.ends_with(']'))
    return refuse(quoted + " has no host or no port");
  const auto port = read_whole_number<std::uint16_t>(text.substr(colon + 1), 1);
  if (!port) return refuse("the port of " + quoted + " is not a number from 1 to 65535");
  std::vector<SocketAddress> found = addresses_of_host(std::string(text.substr(0, colon)), *port);
  if (found.empty()) return refuse(quoted + " is not a loopback address, as a tap needs");
  return found;
}

bool same_place(std::string_view a, std::string_view b) {
  if (a == b) return true;
  const auto first = loopback_addresses(a);
  const auto second = loopback_addresses(b);
  if (!first || !second) return false;
  for (const SocketAddress& one : *first) {
    for (const SocketAddress& other : *second) {
      if (one.text() == other.text()) return true;
    }
  }
  return false;
}

}  // namespace roulette::system
