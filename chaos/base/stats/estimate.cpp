// See estimate.h. A quantile's interval is that of the binomial distribution of ranks, for the
// effective sample size of Korn and Graubard (Survey Methodology 24(2), 1998).
#include "chaos/base/stats/estimate.h"

#include <algorithm>
#include <cmath>
#include <numeric>

#include <boost/math/distributions/binomial.hpp>
#include <boost/math/distributions/students_t.hpp>

#include "chaos/base/stats/quantile.h"

namespace roulette::chaos::inline base::stats {
namespace {

constexpr double kEachTail = 0.025;

double critical_t(double degrees) {
  return boost::math::quantile(boost::math::students_t(degrees), 1 - kEachTail);
}

struct BatchMean {
  double value = 0;
  double variance = 0, degrees = 0;  // of `value`
};

// The ratio estimator of cluster sampling.
BatchMean batch_mean(const Batches& batches) {
  const std::vector<double> all = values_of(batches);
  const auto count = static_cast<double>(all.size());
  BatchMean out{std::accumulate(all.begin(), all.end(), 0.0) / count, 0,
                static_cast<double>(batches.size()) - 1};
  for (const std::vector<double>& batch : batches) {
    const double excess = std::accumulate(batch.begin(), batch.end(), 0.0) -
                          out.value * static_cast<double>(batch.size());
    out.variance += excess * excess;
  }
  out.variance *= (out.degrees + 1) / out.degrees / (count * count);
  return out;
}

// How many independent values would tell as much about the share that exceeds `limit`.
std::size_t effective_size(Batches batches, double limit) {
  constexpr double kRoundingError = 1e-6;
  double count = 0;
  for (std::vector<double>& batch : batches) {
    count += static_cast<double>(batch.size());
    for (double& value : batch) value = value > limit ? 1 : 0;
  }
  const BatchMean share = batch_mean(batches);
  const double if_independent = share.value * (1 - share.value) / (count - 1);
  const double design_effect = share.variance > 0 ? share.variance / if_independent : 1;
  const double few_batches = std::pow(critical_t(count - 1) / critical_t(share.degrees), 2);
  return static_cast<std::size_t>(count * few_batches / std::max(design_effect, 1.0) +
                                  kRoundingError);
}

// How many of `count` independent values, from the smallest on, are below that quantile with a
// probability of at least 97.5 %.
std::size_t surely_below(std::size_t count, double share) {
  const boost::math::binomial below(static_cast<double>(count), share);
  if (boost::math::cdf(below, 0) > kEachTail) return 0;
  return static_cast<std::size_t>(boost::math::quantile(below, kEachTail)) + 1;
}

}  // namespace

Batches each_alone(const std::vector<double>& values) {
  Batches out;
  for (const double value : values) out.push_back({value});
  return out;
}

std::vector<double> values_of(const Batches& batches) {
  std::vector<double> out;
  for (const std::vector<double>& batch : batches)
    out.insert(out.end(), batch.begin(), batch.end());
  return out;
}

std::optional<Estimate> quantile_estimate(const Batches& batches, double share) {
  if (batches.size() < kFewestForInterval) return std::nullopt;
  std::vector<double> values = values_of(batches);
  std::ranges::sort(values);
  const double value = quantile(values, share);
  const std::size_t size = effective_size(batches, value);
  const std::size_t below = surely_below(size, share), above = surely_below(size, 1 - share);
  if (below == 0 || above == 0) return std::nullopt;
  const auto index = [&](std::size_t rank) { return (rank - 1) * values.size() / size; };
  const Estimate out{value, values[index(below)], values[values.size() - 1 - index(above)]};
  return std::isfinite(out.high) ? std::optional(out) : std::nullopt;
}

std::optional<Estimate> mean_estimate(const Batches& batches) {
  if (batches.size() < 2) return std::nullopt;
  const BatchMean mean = batch_mean(batches);
  const double half_width = critical_t(mean.degrees) * std::sqrt(mean.variance);
  return Estimate{mean.value, mean.value - half_width, mean.value + half_width};
}

double p_of_larger_mean(const Batches& larger, const Batches& other) {
  const BatchMean a = batch_mean(larger), b = batch_mean(other);
  const double variance = a.variance + b.variance;
  if (variance == 0) return a.value > b.value ? 0 : 1;
  const double degrees =
      variance * variance /
      (a.variance * a.variance / a.degrees + b.variance * b.variance / b.degrees);
  return boost::math::cdf(boost::math::students_t(degrees),
                          (b.value - a.value) / std::sqrt(variance));
}

// Without a difference, the batches' maxima are in random order.
double p_of_exceedances(const Batches& larger, const Batches& other) {
  const double limit = std::ranges::max(values_of(other));
  auto own = static_cast<double>(larger.size());
  double out = 1;
  for (const std::vector<double>& batch : larger) {
    if (std::ranges::max(batch) <= limit) continue;
    out *= own / (own + static_cast<double>(other.size()));
    --own;
  }
  return out;
}

}  // namespace roulette::chaos::inline base::stats
