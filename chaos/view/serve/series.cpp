// See series.h.
#include "chaos/view/serve/series.h"

#include <algorithm>
#include <cmath>
#include <numeric>

#include "chaos/view/serve/limits.h"

namespace roulette::chaos::view::serve {
namespace {

constexpr double kFirstMs = 0.25, kStepsPerDoubling = 4;

}  // namespace

void Latencies::add(std::int64_t us) {
  const double ms = std::max(static_cast<double>(us) / 1000.0, kFirstMs);
  const auto number = static_cast<std::size_t>(std::log2(ms / kFirstMs) * kStepsPerDoubling);
  ++counts_[std::min(number, counts_.size() - 1)];
}

void Latencies::add(const Latencies& other) {
  for (std::size_t i = 0; i < counts_.size(); ++i) counts_[i] += other.counts_[i];
}

std::uint64_t Latencies::count() const {
  return std::accumulate(counts_.begin(), counts_.end(), std::uint64_t{0});
}

double Latencies::quantile_ms(double share) const {
  const std::uint64_t all = count();
  if (all == 0) return 0;
  const auto wanted = static_cast<std::uint64_t>(share * static_cast<double>(all - 1));
  std::uint64_t passed = 0;
  std::size_t number = 0;
  while (passed + counts_[number] <= wanted) passed += counts_[number++];
  // The middle of its step.
  return kFirstMs * std::exp2((static_cast<double>(number) + 0.5) / kStepsPerDoubling);
}

void Bucket::add(const Bucket& other) {
  for (std::size_t i = 0; i < kSteps; ++i) counts[i] += other.counts[i];
  latencies.add(other.latencies);
}

Bucket& Series::at(std::int64_t since_us) {
  const std::int64_t since = std::max<std::int64_t>(since_us, 0);
  while (since / width_us_ >= static_cast<std::int64_t>(kMaxBuckets)) widen();
  const auto number = static_cast<std::size_t>(since / width_us_);
  if (number >= buckets_.size()) buckets_.resize(number + 1);
  return buckets_[number];
}

void Series::widen() {
  width_us_ *= 2;
  for (std::size_t i = 0; i < buckets_.size(); ++i) {
    if (i % 2 == 0)
      buckets_[i / 2] = Bucket(buckets_[i]);
    else
      buckets_[i / 2].add(buckets_[i]);
  }
  buckets_.resize((buckets_.size() + 1) / 2);
}

Bucket* RecentSeconds::at(std::int64_t since_us) {
  const std::int64_t second = std::max<std::int64_t>(since_us, 0) / 1'000'000;
  const auto kept = static_cast<std::int64_t>(kRecentSeconds);
  if (second < first_) return nullptr;
  if (second >= first_ + 2 * kept) {  // a long silence: nothing of before is recent
    buckets_.clear();
    first_ = second;
  }
  while (first_ + static_cast<std::int64_t>(buckets_.size()) <= second) buckets_.emplace_back();
  while (static_cast<std::int64_t>(buckets_.size()) > kept) {
    buckets_.pop_front();
    ++first_;
  }
  return &buckets_[static_cast<std::size_t>(second - first_)];
}

}  // namespace roulette::chaos::view::serve
