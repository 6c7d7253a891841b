// See connection_source.h.
#include "chaos/cluster/target/connection_source.h"

#include <cstdint>
#include <optional>
#include <vector>

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include "chaos/base/process/proc_files.h"
#include "chaos/base/process/process_sockets.h"
#include "common/runtime/descriptor.h"

namespace roulette::chaos::cluster {
namespace {

// sock_diag(7) finds one socket at once; /proc/net/tcp takes long enough to distort the delays.
// 0: no process has it open. Nothing: the kernel does not say.
std::optional<std::uint64_t> inode_of_connection(const sockaddr_in& local,
                                                 const sockaddr_in& remote) {
  struct {
    nlmsghdr header;
    inet_diag_req_v2 socket;
  } request{};
  request.header = {sizeof request, SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST, 0, 0};
  request.socket.sdiag_family = AF_INET;
  request.socket.sdiag_protocol = IPPROTO_TCP;
  request.socket.id = {local.sin_port,
                       remote.sin_port,
                       {local.sin_addr.s_addr},
                       {remote.sin_addr.s_addr},
                       0,
                       {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}};
  const runtime::Descriptor kernel(
      ::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG));
  struct {
    nlmsghdr header;
    inet_diag_msg socket;
  } answer{};
  if (::send(kernel.get(), &request, sizeof request, 0) < 0 ||
      ::recv(kernel.get(), &answer, sizeof answer, MSG_DONTWAIT) != ssize_t{sizeof answer} ||
      answer.header.nlmsg_type != SOCK_DIAG_BY_FAMILY)
    return std::nullopt;
  return answer.socket.idiag_inode;
}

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
