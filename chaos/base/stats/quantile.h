// The one way to take a quantile or a median of measured values.
//
// Invariant: a quantile is one of the values, never interpolated. Verdicts and released bundles
// contain these numbers, so the rules must not change. Without values, both return 0.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace roulette::chaos::inline base::stats {

// Which value is taken when `share` falls exactly between two of them.
enum class Tie : std::uint8_t {
  Lower,  // the nearest-rank method: rank ceil(share * n)
  Upper,  // rank floor(share * n) + 1
};

// `share` is between 0 and 1; `values` may be in any order.
template <class Number>
[[nodiscard]] Number quantile(std::vector<Number> values, double share, Tie tie = Tie::Lower) {
  if (values.empty()) return 0;
  const auto count = static_cast<double>(values.size());
  const double rank = tie == Tie::Lower ? std::ceil(share * count) : std::floor(share * count) + 1;
  const auto at = values.begin() + static_cast<std::ptrdiff_t>(std::clamp(rank, 1.0, count)) - 1;
  std::nth_element(values.begin(), at, values.end());
  return *at;
}

// Of an even number of values, the mean of the two in the middle.
[[nodiscard]] inline double median(const std::vector<double>& values) {
  return (quantile(values, 0.5, Tie::Lower) + quantile(values, 0.5, Tie::Upper)) / 2;
}

}  // namespace roulette::chaos::inline base::stats
