// How fast a regtest chain can grow for hours.
//
// A block must be dated after the median of the last 11, so the chain's time advances by at least
// a second every six blocks. A node refuses a block that is two hours ahead of its clock.
#pragma once

#include <algorithm>

#include "common/base/time.h"

namespace roulette::chaos::inline base {

inline constexpr Duration kChainTimePerBlock = milliseconds(170);
inline constexpr Duration kMostChainLead = seconds(3600);

// `lead`: how far the chain's time is ahead of the clock.
[[nodiscard]] inline Duration block_interval(Duration wanted, Duration lead) {
  return lead > kMostChainLead ? std::max(wanted, kChainTimePerBlock) : wanted;
}

}  // namespace roulette::chaos::inline base
