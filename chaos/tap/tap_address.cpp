// See tap_address.h.
#include "chaos/tap/tap_address.h"

#include <cstring>

#include <arpa/inet.h>
#include <sys/un.h>

#include "chaos/base/process/proc_files.h"
#include "chaos/base/request/web_address.h"
#include "chaos/base/text/words.h"
#include "common/base/strings.h"

namespace roulette::chaos::tap {
namespace {

constexpr std::size_t kMappedPrefixBytes = 12;  // ::ffff:0:0/96

template <class Address>
SocketAddress stored(const Address& address) {
  SocketAddress out;
  std::memcpy(&out.storage, &address, sizeof address);
  return out;
}

std::vector<SocketAddress> addresses_of_host(const AddressParts& parts, std::uint16_t port) {
  std::string host = lower_case(parts.host);
  sockaddr_in four{AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}, {}};
  sockaddr_in6 six{AF_INET6, htons(port), 0, in6addr_loopback, 0};
  if (parts.bracketed) {
    if (::inet_pton(AF_INET6, host.c_str(), &six.sin6_addr) != 1) return {};
    if (IN6_IS_ADDR_LOOPBACK(&six.sin6_addr)) return {stored(six)};
    if (!IN6_IS_ADDR_V4MAPPED(&six.sin6_addr)) return {};
    std::memcpy(&four.sin_addr, &six.sin6_addr.s6_addr[kMappedPrefixBytes], sizeof four.sin_addr);
  } else {
    if (host.ends_with('.')) host.pop_back();
    // RFC 6761, 6.3, and the usual names of /etc/hosts.
    if (host == "localhost" || host.ends_with(".localhost") || host == "localhost.localdomain")
      return {stored(four), stored(six)};
    if (host == "ip6-localhost" || host == "ip6-loopback") return {stored(six)};
    if (::inet_pton(AF_INET, host.c_str(), &four.sin_addr) != 1) return {};
  }
  if ((ntohl(four.sin_addr.s_addr) >> IN_CLASSA_NSHIFT) != IN_LOOPBACKNET) return {};
  return {stored(four)};
}

std::string end_of_socket(int socket, int (*get)(int, sockaddr*, socklen_t*)) {
  SocketAddress address;
  socklen_t size = sizeof address.storage;
  if (get(socket, reinterpret_cast<sockaddr*>(&address.storage), &size) != 0) return "";
  return address.text();
}

}  // namespace

socklen_t SocketAddress::size() const {
  if (storage.ss_family == AF_UNIX) return sizeof(sockaddr_un);
  return storage.ss_family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6);
}

std::string SocketAddress::text() const {
  if (storage.ss_family == AF_INET) {
    sockaddr_in four{};
    std::memcpy(&four, &storage, sizeof four);
    return tcp_end(AF_INET, &four.sin_addr, ntohs(four.sin_port)).text();
  }
  if (storage.ss_family != AF_INET6) return "";
  sockaddr_in6 six{};
  std::memcpy(&six, &storage, sizeof six);
  return tcp_end(AF_INET6, &six.sin6_addr, ntohs(six.sin6_port)).text();
}

Result<SocketAddress> unix_address(const std::string& path) {
  sockaddr_un at{AF_UNIX, {}};
  if (path.empty() || path.size() >= sizeof at.sun_path)
    return Error{ErrorKind::Usage, path + ": longer than a socket's path may be"};
  path.copy(static_cast<char*>(at.sun_path), path.size());
  return stored(at);
}

runtime::Descriptor bound_socket(const SocketAddress& address) {
  runtime::Descriptor made(
      ::socket(address.storage.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  const int on = 1;
  if (made) ::setsockopt(made.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  const bool bound = made && ::bind(made.get(), address.get(), address.size()) == 0;
  return bound ? std::move(made) : runtime::Descriptor();  // a successful close() keeps errno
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
  const AddressParts parts(text);
  if (!parts.port_text) return refuse(quoted + " has no host or no port");
  if (!parts.port) return refuse("the port of " + quoted + " is not a number from 1 to 65535");
  std::vector<SocketAddress> found = addresses_of_host(parts, *parts.port);
  if (found.empty()) return refuse(quoted + " is not a loopback address, as a tap needs");
  return found;
}

Result<std::vector<SocketAddress>> server_addresses(std::string_view text) {
  Result<std::vector<SocketAddress>> local = loopback_addresses(text);
  const AddressParts parts(text);
  if (local || !parts.port || text.find_first_of("@/") != std::string_view::npos) return local;
  const std::string host(parts.host);
  sockaddr_in four{AF_INET, htons(*parts.port), {}, {}};
  sockaddr_in6 six{AF_INET6, htons(*parts.port), 0, {}, 0};
  if (::inet_pton(AF_INET, host.c_str(), &four.sin_addr) == 1 && four.sin_addr.s_addr != 0)
    return std::vector{stored(four)};
  if (::inet_pton(AF_INET6, host.c_str(), &six.sin6_addr) == 1 &&
      !IN6_IS_ADDR_UNSPECIFIED(&six.sin6_addr) && !IN6_IS_ADDR_V4MAPPED(&six.sin6_addr))
    return std::vector{stored(six)};
  return Error{ErrorKind::Usage,
               "'" + std::string(text) + "' is neither the IP address nor the name of a server"};
}

bool has_server_name(std::string_view text) {
  const AddressParts parts(text);
  return parts.port && !parts.bracketed && is_word_of(parts.host, ".-_") &&
         !consists_of(parts.host, "0123456789.") && !loopback_addresses(text);
}

std::optional<SocketAddress> ip_address(const std::string& ip, std::uint16_t port) {
  sockaddr_in four{AF_INET, htons(port), {}, {}};
  sockaddr_in6 six{AF_INET6, htons(port), 0, {}, 0};
  if (::inet_pton(AF_INET, ip.c_str(), &four.sin_addr) == 1) return stored(four);
  if (::inet_pton(AF_INET6, ip.c_str(), &six.sin6_addr) == 1) return stored(six);
  return std::nullopt;
}

std::optional<SocketAddress> original_address(int socket) {
  constexpr int kOriginalDestination = 80;  // SO_ORIGINAL_DST and IP6T_SO_ORIGINAL_DST
  for (const int level : {IPPROTO_IP, IPPROTO_IPV6}) {
    SocketAddress out;
    socklen_t size = sizeof out.storage;
    if (::getsockopt(socket, level, kOriginalDestination, &out.storage, &size) == 0 &&
        out.text() != local_address(socket))
      return out;
  }
  return std::nullopt;
}

std::vector<SocketAddress> free_loopback_ports(const std::vector<SocketAddress>& like) {
  std::vector<SocketAddress> out;
  for (const SocketAddress& address : like) {
    out.push_back(address.storage.ss_family == AF_INET
                      ? stored(sockaddr_in{AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {}})
                      : stored(sockaddr_in6{AF_INET6, 0, 0, in6addr_loopback, 0}));
  }
  return out;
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

}  // namespace roulette::chaos::tap
