// See connection_source.h.
#include "chaos/cluster/target/connection_source.h"

#include <cstdint>
#include <optional>
#include <vector>

#include <netinet/in.h>
#include <sys/socket.h>

#include "chaos/base/process/proc_files.h"
#include "chaos/base/process/process_sockets.h"
#include "chaos/base/process/socket_diag.h"

namespace roulette::chaos::cluster {
namespace {

std::string connection_end_text(const sockaddr_in& address) {
  return tcp_end(AF_INET, &address.sin_addr, ntohs(address.sin_port)).text();
}

}  // namespace

std::string connection_source(int accepted, const std::map<std::string, pid_t>& processes) {
  sockaddr_in client{}, server{};
  socklen_t size = sizeof client;
  if (::getpeername(accepted, reinterpret_cast<sockaddr*>(&client), &size) != 0 ||
      ::getsockname(accepted, reinterpret_cast<sockaddr*>(&server), &size) != 0)
    return "";
  // A search among all sockets takes long enough to distort the delays.
  const std::optional<std::uint64_t> inode = inode_of_connection(client, server);
  if (inode == 0U) return "";
  std::vector<pid_t> pids;
  for (const auto& [name, pid] : processes) {
    if (inode && socket_inodes(proc_folder(pid)).contains(*inode)) return name;
    pids.push_back(pid);
  }
  // The slow way also finds a program that a script has started.
  ProcessSockets sockets(pids, [] {});
  const pid_t owner = sockets.owner(connection_end_text(client), connection_end_text(server));
  for (const auto& [name, pid] : processes)
    if (owner != 0 && sockets.descends_from(owner, pid)) return name;
  return "";
}

}  // namespace roulette::chaos::cluster
