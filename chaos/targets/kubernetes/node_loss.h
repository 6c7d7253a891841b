// `lose-node`: which nodes may be cut off, and the rules that do it.
//
// Invariant: a node is cut off only if the file lists it as disposable, it is neither a
// control-plane node nor this machine, and what runs on it is within the blast radius.
#pragma once

#include <set>
#include <string>

#include "chaos/targets/system/network/network_map.h"

namespace roulette::chaos::targets::kubernetes {

// `down`: the parts that other faults keep from serving. Asks the API server, and blocks for that.
[[nodiscard]] Result<FaultLayout> node_loss_layout(SystemState& system, const NetworkMap& map,
                                                   const fault::NetworkFault& fault,
                                                   std::set<std::string> down);

}  // namespace roulette::chaos::targets::kubernetes
