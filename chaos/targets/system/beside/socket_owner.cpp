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
           std::ranges::count(servers, one.remote.text()) > 0;
  });
  if (socket == sockets.end()) return {};
  const std::string network = proc_link(ours / "ns/net");
  for (const pid_t pid : proc_pids()) {
    const std::filesystem::path folder = proc_folder(pid);
    if (proc_link(folder / "ns/net") == network && socket_inodes(folder).contains(socket->inode))
      return described_owner(pid);
  }
  return {};
}

}  // namespace roulette::chaos::targets
