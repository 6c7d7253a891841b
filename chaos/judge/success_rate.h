// Whether a system fails more requests than it should, beyond chance. For every workload.
//
// Invariant: stored verdicts depend on these numbers (rules.h).
#pragma once

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <utility>

namespace roulette::chaos::judge {

inline constexpr std::int64_t kLeastSample = 5;      // fewer operations say nothing of a share
inline constexpr std::uint64_t kLeastShortfall = 3;  // fewer failures are no rate
inline constexpr std::uint64_t kAttemptsPerStrayFailure = 10;
inline constexpr double kToleratedShare = 0.01, kStandardErrors = 3;
// For so long after a recovery, a workload without an objective for outages may fail requests.
inline constexpr std::int64_t kRecoveryGraceUs = 5'000'000;

// A system that just meets its objective misses it in every second sample. This is the one-sided
// z-test of a proportion at 5%, whose z squared is 2.7, less half an operation for continuity.
[[nodiscard]] inline bool is_below_beyond_chance(std::int64_t all, std::int64_t failed,
                                                 std::int64_t percent) {
  const auto excess = static_cast<double>(100 * failed - (100 - percent) * all - 50);
  return all >= kLeastSample && excess > 0 &&
         excess * excess * 10 > static_cast<double>(27 * all * percent * (100 - percent));
}

struct Attempts {
  std::uint64_t all = 0, failed = 0;
  void add(bool has_failed) {
    ++all;
    failed += has_failed ? 1 : 0;
  }
  [[nodiscard]] Attempts with(const Attempts& more) const {
    return {all + more.all, failed + more.failed};
  }
  [[nodiscard]] bool reaches(std::uint64_t percent) const {
    return (all - failed) * 100 >= all * percent;
  }
  [[nodiscard]] bool misses_beyond_chance(std::uint64_t percent) const {
    return is_below_beyond_chance(static_cast<std::int64_t>(all), static_cast<std::int64_t>(failed),
                                  static_cast<std::int64_t>(percent));
  }
  // Too few to show an objective, and nothing in them speaks against it.
  [[nodiscard]] bool is_silent_on(std::uint64_t percent) const {
    return std::cmp_less(all, kLeastSample) && reaches(percent);
  }
};

// Two proportions, with the variance that the earlier one gives.
[[nodiscard]] inline bool fails_more_often(const Attempts& before, const Attempts& after,
                                           double tolerated) {
  const auto earlier = static_cast<double>(std::max<std::uint64_t>(1, before.all));
  const auto later = static_cast<double>(after.all);
  const double share = static_cast<double>(before.failed) / earlier;
  const double error = std::sqrt(later * share * (1 - share) * (1 + later / earlier));
  return static_cast<double>(after.failed) > later * (share + tolerated) + kStandardErrors * error;
}

[[nodiscard]] inline bool falls_short(const Attempts& before, const Attempts& after,
                                      double tolerated = kToleratedShare) {
  return after.failed >= kLeastShortfall && fails_more_often(before, after, tolerated);
}

// Also with too few failures for a rate, unless enough attempts show that they are rare.
[[nodiscard]] inline bool may_fall_short(const Attempts& before, const Attempts& after) {
  const bool are_stray =
      after.failed < kLeastShortfall && after.failed * kAttemptsPerStrayFailure <= after.all;
  return !are_stray && fails_more_often(before, after, kToleratedShare);
}

// `last` are the attempts since the last recovery, which earlier successes must not outweigh. If
// they are no sample, a few failures before the first fault could excuse any number of them.
[[nodiscard]] inline bool may_not_have_recovered(const Attempts& before, const Attempts& last) {
  return std::cmp_less(last.all, kLeastSample) ? last.failed > 0 : may_fall_short(before, last);
}

}  // namespace roulette::chaos::judge
