// Which servers the parts of a stack talk to during a few operations, and the taps for them.
//
// Invariant: no fault is injected, and every operation that was accepted is complete on return, so
// no later run meets its effect.
#pragma once

#include <iosfwd>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "chaos/experiment/experiment.h"
#include "chaos/experiment/stack_kind.h"

namespace roulette::chaos::engine {

struct PartConnection {
  std::string client;   // a part
  std::string address;  // "10.89.0.4:5432"
};

using MemberHosts = std::map<std::string, std::string>;  // an IP address of each quorum member

struct FirstConnections {
  std::vector<PartConnection> seen;
  MemberHosts members;
};

// Carries out a run in a temporary folder, which stays only after a failure. Blocks.
[[nodiscard]] Result<FirstConnections> first_connections(const experiment::Experiment& trial);

struct FoundTap {
  std::string name, client;
  experiment::StackServer server;
};
// One for each client, port and server, in that order. A few operations may use only some members,
// so a tap from or to one member is made for all. `notes` gets a line for each tap, and for each
// server that gets none.
[[nodiscard]] std::vector<FoundTap> taps_for(const std::vector<PartConnection>& seen,
                                             const json& parts, experiment::Stack& stack,
                                             std::ostream& notes, const MemberHosts& members = {});

}  // namespace roulette::chaos::engine
