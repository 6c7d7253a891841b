// Which servers the parts of a stack talk to during a few operations, and the taps for them.
//
// Invariant: no fault is injected, and every operation that was accepted is complete on return, so
// no later run meets its effect.
#pragma once

#include <iosfwd>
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

// Carries out a run in a temporary folder, which stays only after a failure. Blocks.
[[nodiscard]] Result<std::vector<PartConnection>> first_connections(
    const experiment::Experiment& trial);

struct FoundTap {
  std::string name, client;
  experiment::StackServer server;
};
// One for each client and port, in the order of their names. `notes` gets a line for each tap, and
// for each server that gets none.
[[nodiscard]] std::vector<FoundTap> taps_for(const std::vector<PartConnection>& seen,
                                             const json& parts, experiment::Stack& stack,
                                             std::ostream& notes);

}  // namespace roulette::chaos::engine
