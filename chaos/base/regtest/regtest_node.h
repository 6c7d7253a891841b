// `roulette node`: a Bitcoin node on regtest with a funded wallet, for somebody's own service to
// talk to.
//
// Invariant: this process becomes the node, so whoever signals it signals the node, also while that
// makes its coins; nothing is mined or made in a folder whose wallet has some.
#pragma once

#include <cstdint>
#include <string>

#include "common/base/result.h"

namespace roulette::chaos::inline base::regtest {

struct NodeOptions {
  std::string folder, bitcoind;
  std::uint16_t port = 18443;
};

// Returns only if no node could be started.
[[nodiscard]] Result<int> node_command(const NodeOptions& options);

}  // namespace roulette::chaos::inline base::regtest
