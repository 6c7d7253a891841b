// See named_call.h.
#include "chaos/base/power/named_call.h"

#include <algorithm>
#include <climits>
#include <cstddef>
#include <cstdio>
#include <cstring>

#include <fcntl.h>
#include <fnmatch.h>
#include <linux/tcp.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

namespace roulette::chaos::inline base::power {
namespace {

using power::Descriptor;

constexpr std::size_t kMaxSendBytes = 16 << 20;
constexpr std::size_t kMaxControlBytes = 4096;
constexpr int kCallerCheckMs = 50;

// ---- sends ----

bool writes_data(int call) {
  return call == SYS_write || call == SYS_writev || call == SYS_sendto || call == SYS_sendmsg ||
         call == SYS_sendmmsg || call == SYS_sendfile || call == SYS_splice;
}

// The arguments of any send, as those of sendmsg(2). The pointers are the caller's.
struct Sending {
  msghdr message{};
  std::vector<iovec> pieces;
  int flags = 0;
};

std::uint64_t address_of(const void* pointer) {
  return reinterpret_cast<std::uint64_t>(pointer);
}

// Of sendmmsg only the first message, which is all that this call promises to send.
std::optional<Sending> read_sending(const SystemCall& call) {
  const auto& a = call.data().args;
  const int number = call.data().nr;
  Sending out;
  if (number == SYS_write || number == SYS_sendto) {
    out.pieces = {{reinterpret_cast<void*>(a[1]), a[2]}};
    if (number == SYS_write) return out;
    out.flags = static_cast<int>(a[3]);
    out.message.msg_name = reinterpret_cast<void*>(a[4]);
    out.message.msg_namelen = static_cast<socklen_t>(a[5]);
    return out;
  }
  if (number == SYS_writev) {
    out.message.msg_iov = reinterpret_cast<iovec*>(a[1]);
    out.message.msg_iovlen = a[2];
  } else if (number == SYS_sendmsg || (number == SYS_sendmmsg && a[2] > 0)) {
    if (!read_memory(call.thread(), a[1], &out.message, sizeof out.message)) return std::nullopt;
    out.flags = static_cast<int>(a[number == SYS_sendmsg ? 2 : 3]);
  } else {
    return std::nullopt;
  }
  if (out.message.msg_iovlen > IOV_MAX) return std::nullopt;
  auto pieces =
      read_array<iovec>(call.thread(), address_of(out.message.msg_iov), out.message.msg_iovlen);
  if (!pieces) return std::nullopt;
  out.pieces = std::move(*pieces);
  return out;
}

// The length of the destination that the call names; 0 if it names none.
socklen_t read_destination(const SystemCall& call, const Sending& sending, sockaddr_storage& into) {
  const msghdr& message = sending.message;
  const bool named =
      message.msg_name != nullptr && message.msg_namelen <= sizeof into &&
      read_memory(call.thread(), address_of(message.msg_name), &into, message.msg_namelen);
  return named ? message.msg_namelen : 0;
}

std::optional<NamedCall> name_send(const SystemCall& call, Callers& callers) {
  const Descriptor socket = callers.copy_of(call.thread(), written_descriptor(call.data()));
  NamedCall out{"send", {}};
  socklen_t local = sizeof out.local, peer = sizeof out.peer;
  if (getsockname(socket.get(), reinterpret_cast<sockaddr*>(&out.local), &local) != 0)
    return std::nullopt;
  if (getpeername(socket.get(), reinterpret_cast<sockaddr*>(&out.peer), &peer) != 0) {
    const std::optional<Sending> sending = read_sending(call);
    peer = sending ? read_destination(call, *sending, out.peer) : 0;
  }
  tcp_info info{};
  socklen_t size = sizeof info;
  if (getsockopt(socket.get(), IPPROTO_TCP, TCP_INFO, &info, &size) == 0)
    out.bytes_received = info.tcpi_bytes_received;
  const int family = out.local.ss_family;
  const bool network = (family == AF_INET || family == AF_INET6) && peer > 0;
  const bool has_path = family == AF_UNIX && std::max(local, peer) > sizeof(sa_family_t);
  return network || has_path ? std::optional(out) : std::nullopt;
}

std::optional<std::vector<char>> read_payload(const SystemCall& call, const Sending& sending) {
  std::vector<char> out;
  for (const iovec& piece : sending.pieces) {
    if (piece.iov_len > kMaxSendBytes - out.size()) return std::nullopt;
    const std::size_t from = out.size();
    out.resize(from + piece.iov_len);
    if (!read_memory(call.thread(), address_of(piece.iov_base), out.data() + from, piece.iov_len))
      return std::nullopt;
  }
  return out;
}

// A blocking send returns only when all of it is sent, or on an error.
std::size_t send_rest(SystemCall& call, int socket, const std::vector<char>& payload,
                      std::size_t sent) {
  call.may_block();
  while (sent < payload.size() && call.is_waiting()) {
    pollfd room{socket, POLLOUT, 0};
    poll(&room, 1, kCallerCheckMs);
    const ssize_t more =
        send(socket, payload.data() + sent, payload.size() - sent, MSG_DONTWAIT | MSG_NOSIGNAL);
    if (more < 0 && errno != EAGAIN && errno != EINTR) break;
    sent += static_cast<std::size_t>(std::max<ssize_t>(more, 0));
  }
  return sent;
}

// Descriptors, credentials and relative paths on a Unix socket would be ours, not the caller's.
bool can_reproduce(int socket, const Sending& sending) {
  int family = 0;
  socklen_t size = sizeof family;
  if (getsockopt(socket, SOL_SOCKET, SO_DOMAIN, &family, &size) != 0) return false;
  const msghdr& message = sending.message;
  if (family == AF_UNIX && (message.msg_controllen > 0 || message.msg_name != nullptr))
    return false;
  return message.msg_controllen <= kMaxControlBytes && (sending.flags & MSG_ZEROCOPY) == 0;
}

// sendmmsg returns the number of messages, and stores the number of bytes in each.
std::int64_t report_one_message(const SystemCall& call, std::size_t sent) {
  auto length = static_cast<unsigned>(sent);
  const iovec here{&length, sizeof length};
  const iovec there{reinterpret_cast<void*>(call.data().args[1] + offsetof(mmsghdr, msg_len)),
                    sizeof length};
  return process_vm_writev(call.thread(), &here, 1, &there, 1, 0) < 0 ? -EFAULT : 1;
}

CallAnswer carry_out_send(SystemCall& call, Callers& callers) {
  const Descriptor socket = callers.copy_of(call.thread(), written_descriptor(call.data()));
  const std::optional<Sending> sending = read_sending(call);
  if (!sending || !can_reproduce(socket.get(), *sending)) return std::nullopt;
  auto payload = read_payload(call, *sending);
  auto control = read_array<char>(call.thread(), address_of(sending->message.msg_control),
                                  sending->message.msg_controllen);
  if (!payload || payload->empty() || !control || !call.is_waiting()) return std::nullopt;
  sockaddr_storage destination{};
  iovec body{payload->data(), payload->size()};
  msghdr message{nullptr, 0, &body, 1, control->data(), control->size(), 0};
  message.msg_namelen = read_destination(call, *sending, destination);
  if (message.msg_namelen > 0) message.msg_name = &destination;
  const ssize_t first =
      sendmsg(socket.get(), &message, sending->flags | MSG_DONTWAIT | MSG_NOSIGNAL);
  // The caller must wait, or get its SIGPIPE, itself. Other errors are reported only once.
  if (first < 0) return errno == EAGAIN || errno == EPIPE ? CallAnswer() : -errno;
  auto sent = static_cast<std::size_t>(first);
  const bool blocks =
      (sending->flags & MSG_DONTWAIT) == 0 && (fcntl(socket.get(), F_GETFL) & O_NONBLOCK) == 0;
  if (blocks && sent < payload->size()) sent = send_rest(call, socket.get(), *payload, sent);
  if (call.data().nr == SYS_sendmmsg) return report_one_message(call, sent);
  return static_cast<std::int64_t>(sent);
}

// ---- files ----

CallAnswer carry_out_sync(SystemCall& call, Callers& callers) {
  Descriptor file;
  if (call.data().nr != SYS_sync) {
    file = callers.copy_of(call.thread(), static_cast<int>(call.data().args[0]));
    if (!file) return std::nullopt;
  }
  call.may_block();
  return system_sync(call.data().nr, file.get());
}

// With the caller's user and group, because the part may have dropped privileges that we have.
CallAnswer carry_out_rename(const SystemCall& call) {
  const auto renaming = read_renaming(call.thread(), call.data());
  struct stat owner {};
  if (!renaming || stat(("/proc/" + std::to_string(call.thread())).c_str(), &owner) != 0 ||
      !call.is_waiting())
    return std::nullopt;
  setfsgid(owner.st_gid);  // these affect only this thread
  setfsuid(owner.st_uid);
  const int result =
      renameat2(renaming->from.folder.get(), renaming->from.name.c_str(), renaming->to.folder.get(),
                renaming->to.name.c_str(), renaming->flags);
  setfsuid(geteuid());
  setfsgid(getegid());
  return result == 0 ? CallAnswer(0) : std::nullopt;
}

bool ends_like(const std::string& path, const std::string& pattern) {
  for (std::size_t from = 0;; ++from) {
    if (fnmatch(pattern.c_str(), path.c_str() + from, FNM_PATHNAME) == 0) return true;
    from = path.find('/', from);
    if (from == std::string::npos) return false;
  }
}

}  // namespace

std::uint16_t port_of(const sockaddr_storage& address) {
  if (address.ss_family != AF_INET && address.ss_family != AF_INET6) return 0;
  sockaddr_in start{};  // both families have the port in the same place
  std::memcpy(&start, &address, sizeof start);
  return ntohs(start.sin_port);
}

std::uint16_t NamedCall::peer_port() const {
  return dialled_port != 0 ? dialled_port : port_of(peer);
}

bool NamedCall::matches(const std::string& filter) const {
  if (filter.empty()) return true;
  if (name == "send")
    return filter == std::to_string(peer_port()) || filter == std::to_string(port_of(local));
  const std::string pattern = filter.starts_with("./") ? filter.substr(2) : filter;
  return std::ranges::any_of(paths, [&](const auto& path) { return ends_like(path, pattern); });
}

std::optional<NamedCall> name_call(const SystemCall& call, Callers& callers) {
  const seccomp_data& data = call.data();
  if (writes_data(data.nr)) return name_send(call, callers);
  if (data.nr == SYS_sync || data.nr == SYS_syncfs) return NamedCall{"fsync", {}};
  if (is_sync(data.nr)) {
    const Descriptor file = callers.copy_of(call.thread(), static_cast<int>(data.args[0]));
    if (file) return NamedCall{"fsync", {path_of(file)}};
  } else if (is_rename(data.nr)) {
    if (const auto renaming = read_renaming(call.thread(), data))
      return NamedCall{"rename", {renaming->from.path(), renaming->to.path()}};
  }
  return std::nullopt;
}

bool syncs_or_renames(const SystemCall& call) {
  const int number = call.data().nr;
  return number == SYS_sync || number == SYS_syncfs || is_sync(number) || is_rename(number);
}

bool writes_file(const SystemCall& call, Callers& callers) {
  const int number = call.data().nr;
  const int written = written_descriptor(call.data());
  const bool writes = writes_data(number) || number == SYS_pwrite64 || number == SYS_pwritev ||
                      number == SYS_pwritev2 || number == SYS_copy_file_range ||
                      number == SYS_ftruncate;
  if (!writes || written == STDOUT_FILENO || written == STDERR_FILENO) return false;
  const Descriptor file = callers.copy_of(call.thread(), written);
  struct stat status {};
  return file && fstat(file.get(), &status) == 0 && S_ISREG(status.st_mode);
}

std::vector<char> sent_bytes(const SystemCall& call) {
  const std::optional<Sending> sending = read_sending(call);
  return sending ? read_payload(call, *sending).value_or(std::vector<char>{}) : std::vector<char>{};
}

CallAnswer carry_out(SystemCall& call, Callers& callers) {
  if (is_sync(call.data().nr)) return carry_out_sync(call, callers);
  if (is_rename(call.data().nr)) return carry_out_rename(call);
  return carry_out_send(call, callers);
}

}  // namespace roulette::chaos::inline base::power
