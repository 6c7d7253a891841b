// See process_sockets.h.
#include "chaos/base/process/process_sockets.h"

#include <algorithm>
#include <utility>

#include <netinet/tcp.h>
#include <unistd.h>

#include "chaos/base/process/proc_files.h"

namespace roulette::chaos::inline base {
namespace {

constexpr std::size_t kMaxAncestry = 1024;
// The kernel may skip a socket in its table while others come and go.
constexpr int kTableReadings = 2;

std::string port_of(const std::string& address) {
  return address.substr(address.rfind(':') + 1);
}

}  // namespace

ProcessSockets::ProcessSockets(const std::vector<pid_t>& others, std::function<void()> meanwhile)
    : meanwhile_(std::move(meanwhile)) {
  std::vector<pid_t> members{::getpid()};
  members.insert(members.end(), others.begin(), others.end());
  std::set<std::string> networks;
  for (const pid_t pid : members) {
    if (!networks.insert(proc_link(proc_folder(pid) / "ns/net")).second) continue;
    for (int i = 0; i < kTableReadings; ++i) {
      for (const TcpSocket& one : tcp_sockets(proc_folder(pid))) {
        // A namespace is read again for a process whose link to it this user may not read.
        Socket& known = sockets_.try_emplace(one.inode, Socket{networks.size() - 1}).first->second;
        known = {known.network, one.local.text(), one.remote.text(), one.state};
      }
      meanwhile_();
    }
  }
  for (const auto& [inode, socket] : sockets_) {
    by_ends_.emplace(std::pair(socket.local, socket.remote), inode);
    if (socket.state == TCP_LISTEN) listened_.emplace(socket.network, port_of(socket.local));
  }
  for (const pid_t pid : proc_pids()) parents_[pid] = proc_stat(pid).value_or(ProcStat{}).parent;
  // Newest first: a forking server hands a connection to its child.
  search_order_ = processes();
  std::reverse(search_order_.begin(), search_order_.end());
  std::stable_partition(search_order_.begin(), search_order_.end(), [&](pid_t pid) {
    return std::ranges::any_of(others, [&](pid_t root) { return descends_from(pid, root); });
  });
}

std::vector<pid_t> ProcessSockets::processes() const {
  std::vector<pid_t> all;
  for (const auto& [pid, parent] : parents_) all.push_back(pid);
  return all;
}

std::vector<pid_t> ProcessSockets::ancestry(pid_t pid) const {
  std::vector<pid_t> line;
  for (auto at = parents_.find(pid); at != parents_.end() && line.size() < kMaxAncestry;
       at = parents_.find(at->second))
    line.push_back(at->first);
  return line;
}

bool ProcessSockets::descends_from(pid_t pid, pid_t root) const {
  const std::vector<pid_t> line = ancestry(pid);
  return std::find(line.begin(), line.end(), root) != line.end();
}

const std::set<std::uint64_t>& ProcessSockets::sockets_of(pid_t pid) {
  const auto [known, is_new] = open_.try_emplace(pid);
  meanwhile_();
  if (is_new) known->second = socket_inodes(proc_folder(pid));
  return known->second;
}

pid_t ProcessSockets::owner_of(std::uint64_t inode) {
  while (!owners_.contains(inode) && searched_ < search_order_.size()) {
    const pid_t pid = search_order_[searched_++];
    for (const std::uint64_t open : sockets_of(pid)) owners_.try_emplace(open, pid);
  }
  const auto found = owners_.find(inode);
  return found == owners_.end() ? 0 : found->second;
}

std::optional<std::uint64_t> ProcessSockets::other_end(const Socket& socket) const {
  const bool loopback = socket.remote.starts_with("127.") || socket.remote.starts_with("[::1]");
  for (auto [at, end] = by_ends_.equal_range({socket.remote, socket.local}); at != end; ++at) {
    if (!loopback || sockets_.at(at->second).network == socket.network) return at->second;
  }
  return std::nullopt;
}

pid_t ProcessSockets::owner(const std::string& local, const std::string& remote) {
  for (const auto& [inode, socket] : sockets_) {
    if (socket.network == 0 && socket.local == local && socket.remote == remote)
      return owner_of(inode);
  }
  return 0;
}

pid_t ProcessSockets::listener(const std::string& address) {
  for (const auto& [inode, socket] : sockets_) {
    if (socket.network == 0 && socket.state == TCP_LISTEN &&
        port_of(socket.local) == port_of(address))
      return owner_of(inode);
  }
  return 0;
}

std::set<pid_t> ProcessSockets::peers_of(pid_t pid, bool accepted) {
  std::set<pid_t> peers;
  for (const std::uint64_t inode : sockets_of(pid)) {
    const auto found = sockets_.find(inode);
    if (found == sockets_.end() || found->second.state == TCP_LISTEN) continue;
    const Socket& socket = found->second;
    if (listened_.contains({socket.network, port_of(socket.local)}) != accepted) continue;
    if (const auto other = other_end(socket))
      peers.insert(owner_of(*other));
    else if (socket.state == TCP_ESTABLISHED)
      peers.insert(0);
  }
  return peers;
}

std::set<pid_t> ProcessSockets::clients_of(pid_t pid) {
  return peers_of(pid, true);
}
std::set<pid_t> ProcessSockets::servers_of(pid_t pid) {
  return peers_of(pid, false);
}

}  // namespace roulette::chaos::inline base
