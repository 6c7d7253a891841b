// What the `outcome` of a coordinator's `broadcast_result` event means, for all of its readers.
#pragma once

#include <string_view>

namespace roulette::chaos::cluster {

// A response that was lost with its node is followed by one of the last two.
[[nodiscard]] inline bool node_has_transaction(std::string_view outcome) {
  return outcome == "accepted" || outcome == "already-in-mempool" || outcome == "already-confirmed";
}

}  // namespace roulette::chaos::cluster
