// Intervals and tests against published tables, and against how often they cover a known truth.
#include "chaos/base/stats/estimate.h"

#include <cmath>
#include <numeric>

#include <catch2/catch.hpp>

#include "chaos/experiment/prng.h"

namespace roulette::chaos::stats {
namespace {

Batches independent_ranks(std::size_t count) {
  std::vector<double> out(count);
  std::iota(out.rbegin(), out.rend(), 1.0);
  return each_alone(out);
}

double between_0_and_1(experiment::Prng& prng) {
  return std::ldexp(static_cast<double>(prng.next() >> 11), -53);
}

TEST_CASE("the confidence interval of a median has the ranks of the sign test") {
  CHECK_FALSE(quantile_estimate(independent_ranks(5), 0.5).has_value());
  for (const auto& [count, rank] :
       {std::pair(6U, 1U), {8U, 1U}, {9U, 2U}, {20U, 6U}, {100U, 40U}, {1000U, 469U}}) {
    const Estimate interval = quantile_estimate(independent_ranks(count), 0.5).value();
    CHECK(interval.low == rank);
    CHECK(interval.high == count + 1 - rank);
  }
}

TEST_CASE("a p95 needs 72 independent values and a p99 368, so that the largest bounds it") {
  for (const auto& [share, fewest] : {std::pair(0.95, 72U), {0.99, 368U}}) {
    CHECK_FALSE(quantile_estimate(independent_ranks(fewest - 1), share).has_value());
    CHECK(quantile_estimate(independent_ranks(fewest), share).value().high == fewest);
  }
}

TEST_CASE("a tail from a single event supports no p99, however many requests it delayed") {
  Batches batches(20, std::vector<double>(500, 10));
  std::iota(batches[7].begin(), batches[7].end(), 1000.0);
  CHECK_FALSE(quantile_estimate(batches, 0.99).has_value());
  CHECK(quantile_estimate(batches, 0.5).value().high == 10);
}

TEST_CASE("a percentile that may lie among the values without an end is not given") {
  Batches batches = independent_ranks(100);
  for (std::size_t i = 0; i < 3; ++i) batches[i] = {HUGE_VAL};
  CHECK_FALSE(quantile_estimate(batches, 0.95).has_value());
  CHECK(quantile_estimate(batches, 0.5).value().value == 50);
}

TEST_CASE("the interval of a median covers the truth if neighbours depend on each other") {
  constexpr int kTrials = 1000;
  experiment::Prng prng(1);
  int covered = 0, covered_if_independent = 0;
  for (int trial = 0; trial < kTrials; ++trial) {
    Batches batches(20, std::vector<double>(25));
    for (std::vector<double>& batch : batches) {
      const double shared = between_0_and_1(prng);
      for (double& value : batch) value = shared + between_0_and_1(prng);
    }
    const auto covers = [](const Batches& some) {
      const auto interval = quantile_estimate(some, 0.5);
      return interval && interval->low <= 1 && interval->high >= 1 ? 1 : 0;
    };
    covered += covers(batches);
    covered_if_independent += covers(each_alone(values_of(batches)));
  }
  CHECK(covered >= 935);
  CHECK(covered_if_independent < 700);
}

TEST_CASE("the interval of a mean is Student's, and one batch has none") {
  // Mean 12, deviation 2, t(2) = 4.303: 4.303 * 2 / sqrt(3).
  CHECK(mean_estimate(each_alone({10, 12, 14})).value().high == Approx(16.968).epsilon(1e-4));
  CHECK_FALSE(mean_estimate({{10, 12, 14}}).has_value());
}

TEST_CASE("the tests of a difference give the p-values of their formulas") {
  // t = 4.5327 / sqrt(4/3 + 4/3) = 2.776, which is the 97.5 % point with 4 degrees of freedom.
  const Batches other = each_alone({10, 12, 14});
  CHECK(p_of_larger_mean(each_alone({14.5327, 16.5327, 18.5327}), other) ==
        Approx(0.025).epsilon(0.01));
  CHECK(p_of_larger_mean(other, other) == Approx(0.5));
  // The two largest of six are both among three: 3/6 * 2/5.
  CHECK(p_of_exceedances(each_alone({1, 15, 16}), other) == Approx(0.2));
}

}  // namespace
}  // namespace roulette::chaos::stats
