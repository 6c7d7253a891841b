// Whether a system fails more requests than it should, beyond chance. For every workload.
//
// Invariant: stored verdicts depend on these numbers (rules.h).
#pragma once

#include <cstdint>

namespace roulette::chaos::judge {

inline constexpr std::int64_t kLeastSample = 5;  // fewer operations say nothing of a share

// A system that just meets its objective misses it in every second sample. This is the one-sided
// z-test of a proportion at 5%, whose z squared is 2.7, less half an operation for continuity.
[[nodiscard]] inline bool is_below_beyond_chance(std::int64_t all, std::int64_t failed,
                                                 std::int64_t percent) {
  const auto excess = static_cast<double>(100 * failed - (100 - percent) * all - 50);
  return all >= kLeastSample && excess > 0 &&
         excess * excess * 10 > static_cast<double>(27 * all * percent * (100 - percent));
}

}  // namespace roulette::chaos::judge
