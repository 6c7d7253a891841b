// Whether a system fails more requests than it should, beyond chance. For every workload.
//
// Invariant: stored verdicts depend on these numbers (rules.h).
#pragma once

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <optional>
#include <span>
#include <utility>

namespace roulette::chaos::judge {

inline constexpr std::int64_t kLeastSample = 5;      // fewer operations say nothing of a share
inline constexpr std::uint64_t kLeastShortfall = 3;  // fewer failures are no rate
inline constexpr std::uint64_t kAttemptsPerStrayFailure = 10;
inline constexpr double kToleratedShare = 0.01, kStandardErrors = 3;
// Wider, because among many recoveries one has more failures than usual by chance.
inline constexpr double kToleratedInOneRecovery = 0.2;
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

// `recoveries` has the attempts after each recovery. The good ones must not outweigh a bad one.
[[nodiscard]] inline std::optional<Attempts> first_bad_recovery(
    const Attempts& usual, std::span<const Attempts> recoveries) {
  for (const Attempts& one : recoveries) {
    if (falls_short(usual, one, kToleratedInOneRecovery)) return one;
  }
  return std::nullopt;
}

// Stricter with the last recovery, because no later one shows that the system works. If its
// attempts are no sample, a few failures before the first fault could excuse any number of them.
[[nodiscard]] inline std::optional<Attempts> doubtful_recovery(
    const Attempts& before, std::span<const Attempts> recoveries) {
  if (recoveries.empty()) return std::nullopt;
  const Attempts& last = recoveries.back();
  if (std::cmp_less(last.all, kLeastSample) ? last.failed > 0 : may_fall_short(before, last))
    return last;
  return first_bad_recovery(before, recoveries);
}

// Like doubtful_recovery(). The objective stands for a baseline too large to have an error.
[[nodiscard]] inline std::optional<Attempts> recovery_below(std::uint64_t percent,
                                                            std::span<const Attempts> recoveries) {
  constexpr std::uint64_t kPerPercent = 1'000'000;
  if (recoveries.empty()) return std::nullopt;
  const Attempts& last = recoveries.back();
  if (std::cmp_less(last.all, kLeastSample) ? !last.reaches(percent)
                                            : last.misses_beyond_chance(percent))
    return last;
  return first_bad_recovery({100 * kPerPercent, (100 - percent) * kPerPercent}, recoveries);
}

}  // namespace roulette::chaos::judge
