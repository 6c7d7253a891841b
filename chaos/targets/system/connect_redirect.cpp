// See connect_redirect.h, and seccomp_unotify(2).
#include "chaos/targets/system/connect_redirect.h"

#include <algorithm>
#include <cerrno>
#include <string>

#include <netinet/in.h>
#include <sys/socket.h>

#include "chaos/tap/tap_address.h"

namespace roulette::chaos::targets {
namespace {

// Only the port of a connection changes, and a client may try ::1 before 127.0.0.1.
std::string redirect_listener(const std::string& to, std::uint16_t port) {
  const std::size_t colon = to.rfind(':');
  const bool is_usual = experiment::same_address(to, "localhost" + to.substr(colon));
  return (is_usual ? "localhost" : to.substr(0, colon)) + ":" + std::to_string(port);
}

bool is_stream_socket(int socket) {
  int type = 0;
  socklen_t size = sizeof type;
  return ::getsockopt(socket, SOL_SOCKET, SO_TYPE, &type, &size) == 0 && type == SOCK_STREAM;
}

void set_socket_port(tap::SocketAddress& address, std::uint16_t port) {
  if (address.storage.ss_family == AF_INET)
    reinterpret_cast<sockaddr_in*>(&address.storage)->sin_port = htons(port);
  else
    reinterpret_cast<sockaddr_in6*>(&address.storage)->sin6_port = htons(port);
}

}  // namespace

Result<experiment::SystemPlan> with_redirects(experiment::SystemPlan plan) {
  std::vector<runtime::Descriptor> taken;  // so that no two taps get one port
  for (experiment::TapPlan& tap : plan.taps) {
    if (!tap.redirects) continue;
    const auto server = tap::loopback_addresses(tap.to);
    if (!server) return server.error().with_context("tap " + tap.name);
    taken.push_back(tap::bound_socket(tap::free_loopback_ports(*server).front()));
    const auto bound = experiment::split_address(tap::local_address(taken.back().get()));
    if (!bound) return Error{ErrorKind::Preflight, "tap " + tap.name + ": no port is free"};
    const std::string to = server->front().text();  // a name has several spellings
    tap.listen = redirect_listener(to, bound->port);
    for (experiment::PartPlan& part : plan.parts) {
      if (experiment::is_redirected(part, tap)) part.needs.redirects.push_back({to, bound->port});
    }
  }
  return plan;
}

power::CallTraps::DialledPorts dialled_ports(const std::vector<experiment::Redirect>& redirects) {
  power::CallTraps::DialledPorts out;
  for (const experiment::Redirect& one : redirects)
    out[one.port] = experiment::split_address(one.to).value_or(experiment::HostPort{}).port;
  return out;
}

power::CallAnswer ConnectRedirect::answer(power::SystemCall& call) {
  const auto& arguments = call.data().args;
  const auto size = static_cast<socklen_t>(arguments[2]);
  tap::SocketAddress address;
  if (size > sizeof address.storage) return std::nullopt;
  // A connection that went around the tap would go unnoticed, so such a call fails instead.
  if (!power::read_memory(call.thread(), arguments[1], &address.storage, size)) return -errno;
  if (address.storage.ss_family != AF_INET && address.storage.ss_family != AF_INET6)
    return std::nullopt;
  const auto redirect = std::ranges::find_if(redirects_, [&](const experiment::Redirect& one) {
    return experiment::same_address(one.to, address.text());
  });
  if (redirect == redirects_.end()) return std::nullopt;
  const runtime::Descriptor socket =
      callers_.copy_of(call.thread(), static_cast<int>(arguments[0]));
  if (!socket) return -errno;
  if (!call.is_waiting() || !is_stream_socket(socket.get())) return std::nullopt;
  set_socket_port(address, redirect->port);
  call.may_block();
  // The copy has the caller's flags, so it blocks only if the caller would.
  const std::int64_t result = ::connect(socket.get(), address.get(), size) == 0 ? 0 : -errno;
  call.carried_out(result);
  return result;
}

}  // namespace roulette::chaos::targets
