// The ends of the two TCP connections that a message takes; empty if the tap does not report them.
#pragma once

#include <string>
#include <vector>

namespace roulette::chaos::tap {

struct TapRoute {
  std::string client, tap_in, tap_out, server;
  // Of a tap beside a remote part: its Location, and what its agent found out about the client.
  std::string location = {}, client_cgroup = {};
  std::vector<std::string> client_ancestry = {};  // "PID@START_TICKS", from the client upwards
  std::string client_problem = {};                // why neither is known
};

}  // namespace roulette::chaos::tap
