// See tap_sockets.h.
#include "chaos/tap/tap_sockets.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "chaos/tap/tap.h"

namespace roulette::chaos::tap {

using runtime::Descriptor;

namespace {

constexpr rlim_t kSpareFiles = 128;  // for the control channel and paused processes

Error listen_failure(const std::string& what) {
  return {ErrorKind::Preflight, what + ": " + std::strerror(errno)};
}

}  // namespace

void send_at_once(int socket) {
  const int on = 1;
  ::setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
}

Descriptor connect_first(const std::vector<SocketAddress>& addresses, std::uint32_t mark) {
  for (const SocketAddress& address : addresses) {
    Descriptor made(
        ::socket(address.storage.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    if (mark != 0 && ::setsockopt(made.get(), SOL_SOCKET, SO_MARK, &mark, sizeof mark) != 0)
      continue;
    if (!made ||
        (::connect(made.get(), address.get(), address.size()) != 0 && errno != EINPROGRESS))
      continue;
    pollfd refused{made.get(), 0, 0};
    if (&address == &addresses.back() || ::poll(&refused, 1, 0) == 0) return made;
  }
  return Descriptor();
}

std::size_t room_for_links() {
  rlimit files{};
  ::getrlimit(RLIMIT_NOFILE, &files);
  const rlimit wanted{std::min<rlim_t>(files.rlim_max, 2 * kMaxTapLinks + kSpareFiles),
                      files.rlim_max};
  if (wanted.rlim_cur > files.rlim_cur && ::setrlimit(RLIMIT_NOFILE, &wanted) == 0) files = wanted;
  const rlim_t spare = std::min(kSpareFiles, files.rlim_cur / 2);
  return std::min<std::size_t>(kMaxTapLinks, (files.rlim_cur - spare) / 2);
}

Result<Descriptor> listen_control(const std::string& path) {
  const Result<SocketAddress> at = unix_address(path);
  if (!at) return at.error();
  // Of a tap that was killed: nobody answers there.
  const Descriptor probe(::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (::connect(probe.get(), at->get(), at->size()) != 0 && errno == ECONNREFUSED)
    ::unlink(path.c_str());
  const mode_t before = ::umask(0177);  // nobody else between bind and chmod
  Descriptor made = bound_socket(*at);
  ::umask(before);
  if (!made || ::listen(made.get(), 4) != 0) return listen_failure(path);
  return made;
}

Result<std::vector<Descriptor>> listen_on_all(const std::vector<SocketAddress>& addresses) {
  std::vector<Descriptor> listeners;
  for (const SocketAddress& address : addresses) {
    Descriptor listener = bound_socket(address);
    if (listener && ::listen(listener.get(), SOMAXCONN) == 0)
      listeners.push_back(std::move(listener));
    else if ((errno != EAFNOSUPPORT && errno != EADDRNOTAVAIL) || listeners.empty())
      return listen_failure(address.text());  // otherwise `localhost` does without IPv6
  }
  return listeners;
}

void abort_connection(int socket) {
  const linger at_close{1, 0};
  ::setsockopt(socket, SOL_SOCKET, SO_LINGER, &at_close, sizeof at_close);
  const sockaddr nowhere{AF_UNSPEC, {}};  // connect(2): dissolves the association
  static_cast<void>(::connect(socket, &nowhere, sizeof nowhere));
}

}  // namespace roulette::chaos::tap
