// The kernel's two lists of TCP sockets, sock_diag(7) and /proc/net/tcp, give the same answers.
#include "chaos/base/process/socket_diag.h"

#include <filesystem>
#include <fstream>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <linux/netlink.h>
#include <sys/socket.h>

#include <catch2/catch.hpp>

#include "common/runtime/descriptor.h"
#include "tests/unit/runtime_fixture.h"

namespace {

using roulette::chaos::TcpSocket;
using roulette::runtime::Descriptor;

sockaddr_in address_of(const Descriptor& socket) {
  sockaddr_in out{};
  socklen_t size = sizeof out;
  REQUIRE(::getsockname(socket.get(), reinterpret_cast<sockaddr*>(&out), &size) == 0);
  return out;
}

// A listener on loopback, and both ends of each connection to it.
struct LoopbackSockets {
  explicit LoopbackSockets(int connections) {
    sockaddr_in place{AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {}};
    const auto* address = reinterpret_cast<const sockaddr*>(&place);
    REQUIRE(::bind(listener.get(), address, sizeof place) == 0);
    REQUIRE(::listen(listener.get(), 1) == 0);
    place = address_of(listener);
    for (int i = 0; i < connections; ++i) {
      clients.emplace_back(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
      REQUIRE(::connect(clients.back().get(), address, sizeof place) == 0);
      servers.emplace_back(::accept4(listener.get(), nullptr, nullptr, SOCK_CLOEXEC));
    }
  }
  Descriptor listener{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  std::vector<Descriptor> clients, servers;
};

// Either list may skip a socket while others come and go, so each is read several times.
template <typename Read>
std::map<std::uint64_t, std::string> sockets_of_this_process(const Read& read) {
  const std::set<std::uint64_t> own = roulette::chaos::socket_inodes("/proc/self");
  std::map<std::uint64_t, std::string> out;
  for (int reading = 0; reading < 3; ++reading) {
    for (const TcpSocket& one : read()) {
      REQUIRE(one.inode != 0);
      if (own.contains(one.inode))
        out[one.inode] =
            one.local.text() + " " + one.remote.text() + " " + std::to_string(one.state);
    }
  }
  return out;
}

// A folder with the files alone belongs to no network namespace.
std::vector<TcpSocket> sockets_in_files() {
  const roulette::runtime::test::TemporaryFolder folder;
  const std::filesystem::path& root = folder.path();
  std::filesystem::create_directory(root / "net");
  for (const char* table : {"net/tcp", "net/tcp6"})
    std::filesystem::create_symlink(std::filesystem::path("/proc/self") / table, root / table);
  return roulette::chaos::tcp_sockets(root);
}

}  // namespace

TEST_CASE("sock_diag lists the sockets that the files of /proc list") {
  LoopbackSockets sockets(250);  // their list takes more than one datagram
  sockets.clients.erase(sockets.clients.begin());
  sockets.servers.erase(sockets.servers.begin());  // this connection is left in TIME_WAIT
  // Without IPv6 this socket is in neither list.
  const Descriptor six(::socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const sockaddr_in6 place{AF_INET6, 0, 0, IN6ADDR_LOOPBACK_INIT, 0};
  const bool has_six =
      ::bind(six.get(), reinterpret_cast<const sockaddr*>(&place), sizeof place) == 0 &&
      ::listen(six.get(), 1) == 0;
  if (!Descriptor(::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG))) {
    WARN("skipped: no sock_diag in this kernel");
    return;
  }
  const auto listed = sockets_of_this_process(sockets_in_files);
  CHECK(listed.size() == 1 + 2 * 249 + (has_six ? 1U : 0U));
  CHECK(sockets_of_this_process([] {
          return roulette::chaos::diagnose_tcp_sockets().value_or(std::vector<TcpSocket>{});
        }) == listed);
  CHECK(sockets_of_this_process([] { return roulette::chaos::tcp_sockets("/proc"); }) == listed);

  const sockaddr_in client = address_of(sockets.clients.front());
  const std::uint64_t inode =
      roulette::chaos::inode_of_connection(client, address_of(sockets.listener)).value_or(0);
  REQUIRE(listed.contains(inode));
  CHECK(listed.at(inode).starts_with("127.0.0.1:" + std::to_string(ntohs(client.sin_port)) + " "));
}

TEST_CASE("the sockets of another network namespace come from its own files") {
  const roulette::runtime::test::TemporaryFolder folder;
  const std::filesystem::path& root = folder.path();
  std::filesystem::create_directory(root / "net");
  std::filesystem::create_directory(root / "ns");
  std::filesystem::create_symlink("net:[1]", root / "ns/net");
  std::ofstream(root / "net/tcp")
      << "0: 00000000:1F90 00000000:0000 0A 00000000:00000000 00:00000000 00000000 0 0 77\n";
  const std::vector<TcpSocket> sockets = roulette::chaos::tcp_sockets(root);
  REQUIRE(sockets.size() == 1);
  CHECK(sockets.front().inode == 77);
  CHECK(sockets.front().local.text() == "0.0.0.0:8080");
}
