// The ends of the two TCP connections that a message takes; empty if the tap does not report them.
#pragma once

#include <string>

namespace roulette::system {

struct TapRoute {
  std::string client, tap_in, tap_out, server;
};

}  // namespace roulette::system
