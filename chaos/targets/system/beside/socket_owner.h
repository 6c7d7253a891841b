// In the agent: the process that owns the client's end of a connection to a tap.
//
// Invariant: it only reads /proc. It reports no owner where it is not sure.
#pragma once

#include <string>
#include <vector>

#include <sys/types.h>

namespace roulette::chaos::targets {

struct SocketOwner {
  std::string cgroups;                // the lines of /proc/PID/cgroup
  std::vector<std::string> ancestry;  // "PID@START_TICKS", from the owner upwards
  std::string problem = {};           // why none was found, if the user can change that
};

// `thread` is one of this process, in the connection's network namespace. `client` and `servers`
// are written as by TcpEnd::text(); the client has connected to one of `servers`.
[[nodiscard]] SocketOwner find_socket_owner(pid_t thread, const std::string& client,
                                            const std::vector<std::string>& servers);

}  // namespace roulette::chaos::targets
