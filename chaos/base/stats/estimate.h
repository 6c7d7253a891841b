// Estimates with 95 % confidence intervals, and tests of a difference, for measurements that depend
// on their neighbours, as the latencies of requests in one queue do.
//
// Invariant: an estimate is given only if the values bound it on both sides.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

namespace roulette::chaos::inline base::stats {

// The values of one batch may depend on each other. Different batches are taken to be independent.
// No batch is empty.
using Batches = std::vector<std::vector<double>>;
[[nodiscard]] Batches each_alone(const std::vector<double>& values);
[[nodiscard]] std::vector<double> values_of(const Batches& batches);

// Fewer batches are all on one side of the true median more often than one time in twenty.
inline constexpr std::size_t kFewestForInterval = 6;

struct Estimate {
  double value = 0, low = 0, high = 0;
};

// All three are among the values, whose distribution may be any. A value that is only known to be
// large is infinite. `share` is between 0 and 1.
[[nodiscard]] std::optional<Estimate> quantile_estimate(const Batches& batches, double share);
// By Student's t. It needs two batches.
[[nodiscard]] std::optional<Estimate> mean_estimate(const Batches& batches);

// One-sided p-values: how often `larger` would seem at least this much larger than `other` if there
// were no difference. Both need two batches.
// Of the means, by Welch's test.
[[nodiscard]] double p_of_larger_mean(const Batches& larger, const Batches& other);
// Of the number of batches that exceed every value of `other`, by Rosenbaum's test.
[[nodiscard]] double p_of_exceedances(const Batches& larger, const Batches& other);

}  // namespace roulette::chaos::inline base::stats
