// See older_connections.h.
#include "chaos/targets/system/beside/older_connections.h"

#include <algorithm>
#include <filesystem>
#include <set>

#include <netinet/tcp.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include "chaos/base/process/held_process.h"
#include "chaos/base/process/proc_files.h"
#include "chaos/tap/tap_sockets.h"

namespace roulette::chaos::targets {
namespace {

std::set<std::uint64_t> sockets_connected_to(pid_t thread,
                                             const std::vector<tap::SocketAddress>& servers) {
  std::set<std::uint64_t> out;
  for (const TcpSocket& one : tcp_sockets("/proc/self/task/" + std::to_string(thread))) {
    if (one.state == TCP_ESTABLISHED &&
        std::ranges::count(servers, one.remote.text(), &tap::SocketAddress::text) > 0)
      out.insert(one.inode);
  }
  return out;
}

}  // namespace

bool has_connections_to(pid_t thread, const std::vector<tap::SocketAddress>& servers) {
  return !sockets_connected_to(thread, servers).empty();
}

std::vector<tap::SocketAddress> servers_with_port(pid_t thread, const std::string& port) {
  std::vector<tap::SocketAddress> out;
  for (const TcpSocket& one : tcp_sockets("/proc/self/task/" + std::to_string(thread))) {
    const std::string server = one.remote.text();
    if (one.state != TCP_ESTABLISHED || !server.ends_with(port) ||
        one.remote.host == one.local.host)
      continue;
    if (const auto address = tap::server_addresses(server)) out.push_back(address->front());
  }
  return out;
}

// Closing a copy of any other descriptor could have an effect, so only these sockets are copied.
void reset_connections_to(pid_t thread, const std::vector<tap::SocketAddress>& servers) {
  const std::set<std::uint64_t> older = sockets_connected_to(thread, servers);
  const std::string network = proc_link("/proc/self/task/" + std::to_string(thread) + "/ns/net");
  for (const pid_t pid : proc_pids()) {
    if (proc_link(proc_folder(pid) / "ns/net") != network) continue;
    const Result<HeldProcess> held = HeldProcess::hold_unread(pid);  // never the agent itself
    if (!held) continue;
    for (const auto& [number, inode] : socket_descriptors(proc_folder(pid))) {
      if (!older.contains(inode)) continue;
      const runtime::Descriptor copy(
          static_cast<int>(::syscall(SYS_pidfd_getfd, held->pidfd(), number, 0)));
      struct stat facts {};
      if (copy && ::fstat(copy.get(), &facts) == 0 && S_ISSOCK(facts.st_mode) &&
          facts.st_ino == inode)
        tap::abort_connection(copy.get());
    }
  }
}

}  // namespace roulette::chaos::targets
