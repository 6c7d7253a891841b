// See socket_diag.h.
#include "chaos/base/process/socket_diag.h"

#include <cstddef>
#include <cstring>
#include <functional>

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include "common/runtime/descriptor.h"

namespace roulette::chaos::inline base {
namespace {

constexpr std::size_t kMostDiagBytes = 32'768;  // the kernel's limit for one datagram of a dump
// The states of /proc/net/tcp, without TIME_WAIT: a busy host has tens of thousands of those, and
// no process has one open.
constexpr std::uint32_t kOwnedStates = ((2U << TCP_CLOSING) - 1) & ~(1U << TCP_TIME_WAIT);

using OnSocket = std::function<void(const inet_diag_msg&)>;
enum class DiagAnswer : std::uint8_t { Partial, Complete, Failed };

// netlink(7): each part of a dump has NLM_F_MULTI, and NLMSG_DONE ends it with an error number.
DiagAnswer read_diag_datagram(const char* bytes, std::size_t size, const OnSocket& on_socket) {
  for (std::size_t at = 0; at + sizeof(nlmsghdr) <= size;) {
    nlmsghdr header{};
    std::memcpy(&header, bytes + at, sizeof header);
    const auto read_body = [&](auto& body) {
      if (header.nlmsg_len < sizeof header + sizeof body || header.nlmsg_len > size - at)
        return false;
      std::memcpy(&body, bytes + at + sizeof header, sizeof body);
      return true;
    };
    if (int error = 0; header.nlmsg_type == NLMSG_DONE)
      return read_body(error) && error == 0 ? DiagAnswer::Complete : DiagAnswer::Failed;
    inet_diag_msg socket{};
    if (header.nlmsg_type != SOCK_DIAG_BY_FAMILY || !read_body(socket)) return DiagAnswer::Failed;
    on_socket(socket);
    if ((header.nlmsg_flags & NLM_F_MULTI) == 0) return DiagAnswer::Complete;
    at += NLMSG_ALIGN(header.nlmsg_len);
  }
  return DiagAnswer::Partial;
}

// False if the answer is incomplete. The kernel answers within send() and recv(), so neither waits.
bool ask_diag(inet_diag_req_v2 question, std::uint16_t flags, const OnSocket& on_socket) {
  question.sdiag_protocol = IPPROTO_TCP;
  struct {
    nlmsghdr header;
    inet_diag_req_v2 question;
  } const request{{sizeof request, SOCK_DIAG_BY_FAMILY, flags, 0, 0}, question};
  const runtime::Descriptor kernel(
      ::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG));
  if (!kernel || ::send(kernel.get(), &request, sizeof request, 0) < 0) return false;
  std::vector<char> buffer(kMostDiagBytes);
  DiagAnswer answer = DiagAnswer::Partial;
  while (answer == DiagAnswer::Partial) {
    const ssize_t size =
        ::recv(kernel.get(), buffer.data(), buffer.size(), MSG_DONTWAIT | MSG_TRUNC);
    if (size <= 0 || size > std::ssize(buffer)) return false;
    answer = read_diag_datagram(buffer.data(), static_cast<std::size_t>(size), on_socket);
  }
  return answer == DiagAnswer::Complete;
}

}  // namespace

std::optional<std::vector<TcpSocket>> diagnose_tcp_sockets() {
  std::vector<TcpSocket> out;
  const auto add = [&out](const inet_diag_msg& one) {
    if (one.idiag_inode == 0) return;
    out.push_back(
        {one.idiag_inode, tcp_end(one.idiag_family, one.id.idiag_src, ntohs(one.id.idiag_sport)),
         tcp_end(one.idiag_family, one.id.idiag_dst, ntohs(one.id.idiag_dport)), one.idiag_state});
  };
  for (const int family : {AF_INET, AF_INET6}) {
    inet_diag_req_v2 question{};
    question.sdiag_family = static_cast<std::uint8_t>(family);
    question.idiag_states = kOwnedStates;
    if (!ask_diag(question, NLM_F_REQUEST | NLM_F_DUMP, add)) return std::nullopt;
  }
  return out;
}

std::optional<std::uint64_t> inode_of_connection(const sockaddr_in& local,
                                                 const sockaddr_in& remote) {
  inet_diag_req_v2 question{};
  question.sdiag_family = AF_INET;
  question.id = {local.sin_port,
                 remote.sin_port,
                 {local.sin_addr.s_addr},
                 {remote.sin_addr.s_addr},
                 0,
                 {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}};
  std::uint64_t inode = 0;
  const auto take = [&inode](const inet_diag_msg& one) { inode = one.idiag_inode; };
  return ask_diag(question, NLM_F_REQUEST, take) ? std::optional(inode) : std::nullopt;
}

}  // namespace roulette::chaos::inline base
