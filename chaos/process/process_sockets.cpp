// See process_sockets.h. The files are described in proc(5).
#include "chaos/process/process_sockets.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string_view>
#include <utility>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <unistd.h>

#include "chaos/tap/tap_address.h"
#include "common/base/whole_number.h"

namespace roulette::system {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kMaxAncestry = 1024;
constexpr std::size_t kHexWord = 8;
// The kernel may skip a socket in its table while others come and go.
constexpr int kTableReadings = 2;

std::string folder_of(pid_t pid) {
  return "/proc/" + std::to_string(pid);
}

template <class Number>
Number hex_number(std::string_view text) {
  Number number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number, 16);
  return number;
}

// "0100007F:1F90": the address in 32-bit words, each in this machine's byte order, and the port.
std::string table_address(std::string_view text) {
  const std::size_t colon = std::min(text.find(':'), text.size() - 1);
  std::array<std::uint32_t, 4> address{};
  for (std::size_t i = 0; i < address.size() && i * kHexWord < colon; ++i)
    address.at(i) = hex_number<std::uint32_t>(text.substr(i * kHexWord, kHexWord));
  return socket_address(colon == kHexWord ? AF_INET : AF_INET6, address.data(),
                        hex_number<std::uint16_t>(text.substr(colon + 1)))
      .text();
}

std::string port_of(const std::string& address) {
  return address.substr(address.rfind(':') + 1);
}

pid_t parent_of(pid_t pid) {
  std::ifstream in(folder_of(pid) + "/stat");
  std::string line;
  std::getline(in, line, '\0');
  std::istringstream rest(line.substr(line.rfind(')') + 1));  // the name may hold anything
  char state = 0;
  pid_t parent = 0;
  rest >> state >> parent;
  return parent;
}

}  // namespace

ProcessSockets::ProcessSockets(const std::vector<pid_t>& others) {
  std::vector<pid_t> members{::getpid()};
  members.insert(members.end(), others.begin(), others.end());
  std::set<std::string> networks;
  std::error_code error;
  for (const pid_t pid : members) {
    const std::string folder = folder_of(pid);
    if (!networks.insert(fs::read_symlink(folder + "/ns/net", error).string()).second) continue;
    for (int i = 0; i < kTableReadings; ++i) {
      read_table(folder + "/net/tcp", networks.size() - 1);
      read_table(folder + "/net/tcp6", networks.size() - 1);
    }
  }
  for (fs::directory_iterator i("/proc", error), end; !error && i != end; i.increment(error)) {
    if (const auto pid = read_whole_number<pid_t>(i->path().filename().string(), 1))
      parents_[*pid] = parent_of(*pid);
  }
  // Newest first: a forking server hands a connection to its child.
  search_order_ = processes();
  std::reverse(search_order_.begin(), search_order_.end());
  std::stable_partition(search_order_.begin(), search_order_.end(), [&](pid_t pid) {
    return std::ranges::any_of(others, [&](pid_t root) { return descends_from(pid, root); });
  });
}

void ProcessSockets::read_table(const std::string& path, std::size_t network) {
  std::ifstream in(path);
  for (std::string line; std::getline(in, line);) {
    std::istringstream row(line);
    std::string skip, local, remote, state;
    std::uint64_t inode = 0;  // stays 0 for the heading, and for a socket that nobody has open
    row >> skip >> local >> remote >> state >> skip >> skip >> skip >> skip >> skip >> inode;
    if (inode == 0) continue;
    sockets_[inode] = {network, table_address(local), table_address(remote),
                       hex_number<unsigned>(state)};
  }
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
  constexpr std::string_view kPrefix = "socket:[";
  const auto [known, is_new] = open_.try_emplace(pid);
  if (!is_new) return known->second;
  std::error_code error;
  for (fs::directory_iterator i(folder_of(pid) + "/fd", error), end; !error && i != end;
       i.increment(error)) {
    std::error_code closed;
    const std::string link = fs::read_symlink(i->path(), closed).string();
    if (!link.starts_with(kPrefix)) continue;
    const std::string number = link.substr(kPrefix.size(), link.size() - kPrefix.size() - 1);
    if (const auto inode = read_whole_number<std::uint64_t>(number)) known->second.insert(*inode);
  }
  return known->second;
}

pid_t ProcessSockets::owner_of(std::uint64_t inode) {
  for (const pid_t pid : search_order_) {
    if (sockets_of(pid).contains(inode)) return pid;
  }
  return 0;
}

std::optional<std::uint64_t> ProcessSockets::other_end(const Socket& socket) const {
  const bool loopback = socket.remote.starts_with("127.") || socket.remote.starts_with("[::1]");
  for (const auto& [inode, other] : sockets_) {
    if (other.local == socket.remote && other.remote == socket.local &&
        (!loopback || other.network == socket.network))
      return inode;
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
  std::set<std::pair<std::size_t, std::string>> ports;  // that somebody listens on
  for (const auto& [inode, socket] : sockets_) {
    if (socket.state == TCP_LISTEN) ports.emplace(socket.network, port_of(socket.local));
  }
  std::set<pid_t> peers;
  for (const std::uint64_t inode : sockets_of(pid)) {
    const auto found = sockets_.find(inode);
    if (found == sockets_.end() || found->second.state == TCP_LISTEN) continue;
    const Socket& socket = found->second;
    if (ports.contains({socket.network, port_of(socket.local)}) != accepted) continue;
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

}  // namespace roulette::system
