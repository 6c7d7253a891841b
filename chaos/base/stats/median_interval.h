// The uncertainty of a median, for independent measurements of any distribution.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <optional>
#include <vector>

namespace roulette::chaos::inline base::stats {

// Fewer values are all on one side of the true median more often than one time in twenty.
inline constexpr std::size_t kFewestForInterval = 6;

struct ConfidenceInterval {
  double low = 0, high = 0;
};

// Two of the values, which enclose the true median with a probability of at least 95 %. The number
// of values below the true median is binomial with p = 1/2 (the sign test).
[[nodiscard]] inline std::optional<ConfidenceInterval> median_interval(std::vector<double> values) {
  constexpr double kEachTail = 0.025;
  const std::size_t count = values.size();
  if (count < kFewestForInterval) return std::nullopt;
  std::ranges::sort(values);
  double log_exactly = static_cast<double>(count) * std::log(0.5);
  double tail = std::exp(log_exactly);
  for (std::size_t outside = 0;; ++outside) {
    log_exactly +=
        std::log(static_cast<double>(count - outside) / static_cast<double>(outside + 1));
    tail += std::exp(log_exactly);
    if (tail > kEachTail) return ConfidenceInterval{values[outside], values[count - 1 - outside]};
  }
}

}  // namespace roulette::chaos::inline base::stats
