// The parameters and limits of threshold ECDSA (docs/cluster/threshold-ecdsa.md).
#pragma once

#include <cstddef>

namespace roulette::crypto::dkls {

inline constexpr std::size_t kBaseOts = 128;
// Per multiplication. ePrint 2026/654 requires 454 for 80 bits of statistical security.
inline constexpr std::size_t kOts = 512;
inline constexpr std::size_t kMaxDigests = 8;  // per session
// In a cluster. One session of the widest transaction must fit a connection's send queue.
inline constexpr std::size_t kMaxThreshold = 7;

static_assert(kOts % kBaseOts == 0);

}  // namespace roulette::crypto::dkls
