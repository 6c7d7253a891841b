// The processes of this machine and the TCP connections between them.
//
// Invariant: it only reads. The sockets of a process that this user may not inspect have no owner
// here. Everything is read once, when it is first needed, so an object is for one moment.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <sys/types.h>

namespace roulette::chaos::inline base {

class ProcessSockets {
 public:
  // Besides this process's network namespace, those of `others` are read. They and their
  // descendants are the first to be searched for a socket.
  // Reading takes long on a busy machine; `meanwhile` is called between its steps.
  ProcessSockets(const std::vector<pid_t>& others, std::function<void()> meanwhile);

  [[nodiscard]] std::vector<pid_t> processes() const;
  // The process, its parent, and so on.
  [[nodiscard]] std::vector<pid_t> ancestry(pid_t pid) const;
  [[nodiscard]] bool descends_from(pid_t pid, pid_t root) const;  // or is it

  // The process with this end of a connection, in this network namespace; 0: none was found.
  // Addresses are written as by TcpEnd::text().
  [[nodiscard]] pid_t owner(const std::string& local, const std::string& remote);
  // A process that listens on the port of this address; 0: none was found.
  [[nodiscard]] pid_t listener(const std::string& address);
  // The processes whose connections this one has accepted; 0 stands for any that was not found.
  [[nodiscard]] std::set<pid_t> clients_of(pid_t pid);
  // The processes that have accepted connections of this one.
  [[nodiscard]] std::set<pid_t> servers_of(pid_t pid);

 private:
  struct Socket {
    std::size_t network = 0;  // which namespace; 0: ours
    std::string local = {}, remote = {};
    unsigned state = 0;
  };
  const std::set<std::uint64_t>& sockets_of(pid_t pid);
  pid_t owner_of(std::uint64_t inode);
  std::optional<std::uint64_t> other_end(const Socket& socket) const;
  std::set<pid_t> peers_of(pid_t pid, bool accepted);

  std::function<void()> meanwhile_;
  std::map<pid_t, pid_t> parents_;
  std::vector<pid_t> search_order_;
  std::map<std::uint64_t, Socket> sockets_;                                    // by inode
  std::multimap<std::pair<std::string, std::string>, std::uint64_t> by_ends_;  // local, remote
  std::set<std::pair<std::size_t, std::string>> listened_;                     // network, port
  std::map<pid_t, std::set<std::uint64_t>> open_;
  std::map<std::uint64_t, pid_t> owners_;  // among the first `searched_` of search_order_
  std::size_t searched_ = 0;
};

}  // namespace roulette::chaos::inline base
