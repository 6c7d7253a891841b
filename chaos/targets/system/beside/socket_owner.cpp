// See socket_owner.h.
#include "chaos/targets/system/beside/socket_owner.h"

#include <algorithm>
#include <filesystem>

#include "chaos/base/process/proc_files.h"
#include "common/base/strings.h"

namespace roulette::chaos::targets {
namespace {

constexpr std::size_t kMostOwnerAncestors = 64;

SocketOwner described_owner(pid_t pid) {
  SocketOwner owner{joined(proc_lines(proc_folder(pid) / "cgroup"), "\n"), {}};
  while (owner.ancestry.size() < kMostOwnerAncestors) {
    const std::optional<ProcStat> stat = proc_stat(pid);
    if (!stat) break;
    owner.ancestry.push_back(std::to_string(pid) + "@" + std::to_string(stat->start_ticks));
    pid = stat->parent;
  }
  return owner;
}

}  // namespace

SocketOwner find_socket_owner(pid_t thread, const std::string& client,
                              const std::vector<std::string>& servers) {
  const auto ours = std::filesystem::path("/proc/self/task") / std::to_string(thread);
  const std::vector<TcpSocket> sockets = tcp_sockets(ours);
  const auto socket = std::ranges::find_if(sockets, [&](const TcpSocket& one) {
    return one.inode != 0 && one.local.text() == client &&
           (std::ranges::count(servers, one.remote.text()) > 0 ||
            std::ranges::count(servers, ":" + std::to_string(one.remote.port)) > 0);
  });
  if (socket == sockets.end()) return {};
  const std::string network = proc_link(ours / "ns/net");
  for (const pid_t pid : proc_pids()) {
    const std::filesystem::path folder = proc_folder(pid);
    if (proc_link(folder / "ns/net") == network && socket_inodes(folder).contains(socket->inode))
      return described_owner(pid);
  }
  const auto is_same = [&](const TcpSocket& one) { return one.inode == socket->inode; };
  if (std::ranges::none_of(tcp_sockets(ours), is_same)) return {};  // it was closed meanwhile
  return {{},
          {},
          "the agent may not inspect the process that has the connection. Use `sudo` on a host; in "
          "a container it needs Linux 5.14, and no AppArmor or SELinux rule against ptrace"};
}

}  // namespace roulette::chaos::targets
