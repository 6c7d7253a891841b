// A high dynamic range (HDR) histogram of durations or other counts that are not negative.
//
// Invariant: memory does not depend on the number of values (at most 432 KiB). Values below 2048
// are exact. A larger quantile is never below the true one, and less than 1/1024 above it, which is
// three significant digits. count(), min() and max() are exact.
#pragma once

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

namespace roulette::chaos::inline base::stats {

class Histogram {
 public:
  // A negative value counts as 0.
  void record(std::int64_t value, std::uint64_t times = 1) {
    if (times == 0) return;
    value = std::max<std::int64_t>(value, 0);
    const std::size_t bucket = bucket_of(static_cast<std::uint64_t>(value));
    if (bucket >= counts_.size()) counts_.resize(bucket + 1);
    counts_[bucket] += times;
    min_ = count_ == 0 ? value : std::min(min_, value);
    max_ = std::max(max_, value);
    count_ += times;
  }

  [[nodiscard]] std::uint64_t count() const { return count_; }
  [[nodiscard]] std::int64_t min() const { return min_; }
  [[nodiscard]] std::int64_t max() const { return max_; }

  // By the nearest-rank method, like quantile(). `share` is between 0 and 1. 0 without values.
  [[nodiscard]] std::int64_t quantile(double share) const {
    const double rank = std::max(1.0, std::ceil(share * static_cast<double>(count_)));
    std::uint64_t seen = 0;
    for (std::size_t bucket = 0; bucket < counts_.size(); ++bucket) {
      seen += counts_[bucket];
      if (static_cast<double>(seen) >= rank) return std::min(max_, highest_in(bucket));
    }
    return max_;
  }

  // The buckets that are not empty, in rising order: the highest value of each, and its count.
  [[nodiscard]] std::vector<std::pair<std::int64_t, std::uint64_t>> buckets() const {
    std::vector<std::pair<std::int64_t, std::uint64_t>> out;
    for (std::size_t bucket = 0; bucket < counts_.size(); ++bucket) {
      if (counts_[bucket] > 0) out.emplace_back(highest_in(bucket), counts_[bucket]);
    }
    return out;
  }

 private:
  // A bucket holds the values that agree in this many leading bits.
  static constexpr std::size_t kSignificantBits = 11;
  static constexpr std::size_t kBucketsPerDoubling = std::size_t{1} << (kSignificantBits - 1);

  static std::size_t bucket_of(std::uint64_t value) {
    const auto dropped = static_cast<std::size_t>(std::bit_width(value >> kSignificantBits));
    return dropped * kBucketsPerDoubling + (value >> dropped);
  }

  static std::int64_t highest_in(std::size_t bucket) {
    const std::size_t dropped = std::max<std::size_t>(bucket / kBucketsPerDoubling, 1) - 1;
    const std::uint64_t leading = bucket - dropped * kBucketsPerDoubling;
    return static_cast<std::int64_t>(((leading + 1) << dropped) - 1);
  }

  std::vector<std::uint64_t> counts_;
  std::uint64_t count_ = 0;
  std::int64_t min_ = 0;
  std::int64_t max_ = 0;
};

}  // namespace roulette::chaos::inline base::stats
