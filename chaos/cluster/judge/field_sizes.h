// The sizes in bytes of the hex fields that both the events and the exported state have.
#pragma once

#include <cstddef>

namespace roulette::chaos::cluster {

inline constexpr std::size_t kTxid = 32, kDigest = 32, kId = 16;

}  // namespace roulette::chaos::cluster
