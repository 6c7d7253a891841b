// The search for a rate, and what a comparison may conclude, on simulated queues and outages.
#include "chaos/engine/comparison/benchmark.h"

#include <catch2/catch.hpp>

#include "chaos/engine/comparison/comparison_text.h"
#include "chaos/engine/comparison/statistics.h"

namespace roulette::chaos::engine {
namespace {

using Rates = std::vector<double>;

// One server that needs `service_ms` for each request.
RunFigures queue_run(double rate_per_s, double service_ms, double length_s = 8) {
  RunFigures out;
  out.verdict = judge::VerdictKind::Pass;
  out.rate_per_s = rate_per_s;
  double free_ms = 0;
  for (int i = 0; i < std::max(16.0, rate_per_s * length_s); ++i) {
    const double at_ms = 1000 * i / rate_per_s;
    free_ms = std::max(free_ms, at_ms) + service_ms;
    out.latencies.disturbed.push_back({static_cast<std::int64_t>(at_ms * 1000), free_ms - at_ms});
  }
  return out;
}

Comparison searched(const std::vector<double>& service_ms) {
  Comparison out;
  out.variants.resize(service_ms.size());
  while (const std::optional<double> rate = next_rate(out)) {
    for (std::size_t i = 0; i < service_ms.size(); ++i)
      out.variants[i].rate_steps.push_back(queue_run(*rate, service_ms[i]));
  }
  return out;
}

Rates rates_of(const Comparison& comparison) {
  Rates out;
  for (const RunFigures& step : comparison.variants.front().rate_steps)
    out.push_back(step.rate_per_s);
  return out;
}

// A kill every 6 s, whose outages take these lengths in turn.
RunFigures killed_run(const std::vector<double>& outages_ms, std::size_t kills = 30) {
  RunFigures out = queue_run(10, 5, 6 * static_cast<double>(kills));
  for (std::size_t i = 0; i < kills; ++i) {
    const double ms = outages_ms[i % outages_ms.size()] + static_cast<double>(i % 7);
    out.outages.push_back({"m<1>", static_cast<std::int64_t>(i) * 6'000'000, ms});
  }
  return out;
}

Comparison group_and_hsm(const RunFigures& group, const RunFigures& hsm) {
  Comparison out;
  out.variants = {{"group", "", "", {}, {group}}, {"hsm", "", "", {}, {hsm}}};
  return out;
}

TEST_CASE("the benchmark finds the highest rate that the slowest variant sustains") {
  CHECK(sustained_rate(searched({5, 90})) == 8);
  CHECK(rates_of(searched({5, 90})) == Rates{2, 4, 8, 16});
  CHECK(sustained_rate(searched({5, 5})) == kHighestBenchmarkRate);
  CHECK(rates_of(searched({5, 5})) == Rates{2, 64});
  CHECK(sustained_rate(searched({1500, 5})) == 0.5);
  CHECK_FALSE(sustained_rate(searched({5000, 5})).has_value());
}

TEST_CASE("a rate is not sustained if requests are lost, or if one variant has not tried it") {
  Comparison comparison = searched({5, 5});
  std::vector<judge::Sample>& samples =
      comparison.variants[1].rate_steps.back().latencies.disturbed;
  for (std::size_t i = 0; i < samples.size(); i += 10) samples[i].unanswered = true;
  CHECK(sustained_rate(comparison) == 2);
  CHECK(next_rate(comparison) == 32);
  comparison.variants[1].rate_steps.pop_back();
  CHECK(sustained_rate(comparison) == 2);
}

TEST_CASE("a step of the rate fails the comparison, unless an overload only made it too slow") {
  Comparison comparison = searched({90});
  VariantFigures& variant = comparison.variants.front();
  variant.repeats = {killed_run({10})};
  const bool is_overloaded = GENERATE(false, true), only_too_slow = GENERATE(false, true);
  RunFigures& step = is_overloaded ? variant.rate_steps.back() : variant.rate_steps.front();
  step.verdict = judge::VerdictKind::Fail;
  step.only_too_slow = only_too_slow;
  CHECK(comparison_verdict(comparison) ==
        (is_overloaded && only_too_slow ? judge::VerdictKind::Pass : judge::VerdictKind::Fail));
}

TEST_CASE("the variant with the longer outages is called worse, whichever it is") {
  const RunFigures hsm = killed_run({1200});
  CHECK_THAT(conclusion_of(group_and_hsm(killed_run({40}), hsm)),
             Catch::StartsWith("hsm is worse than group: a fault stopped it for 1203 ms"));
  CHECK_THAT(conclusion_of(group_and_hsm(killed_run({3000}), hsm)),
             Catch::StartsWith("group is worse than hsm:"));
}

TEST_CASE("a group that fails over slowly only when its leader dies is worse, despite its mean") {
  const Comparison comparison = group_and_hsm(killed_run({2500, 20, 20}), killed_run({1200}));
  CHECK_THAT(conclusion_of(comparison),
             Catch::StartsWith("group is worse than hsm in its longest outages"));
}

TEST_CASE("a steady difference is not ranked if it is small, or only that of the usual latency") {
  CHECK_THAT(conclusion_of(group_and_hsm(killed_run({1200}), killed_run({1400}))),
             Catch::StartsWith("Neither"));
  RunFigures slow = killed_run({450});
  slow.latencies.undisturbed = queue_run(1, 400).latencies.disturbed;
  CHECK_THAT(conclusion_of(group_and_hsm(slow, killed_run({40}))), Catch::StartsWith("Neither"));
}

TEST_CASE("a system that sheds load or asks for a lower rate is overloaded") {
  RunFigures run = queue_run(32, 5);
  CHECK(overload_of(run).empty());
  SECTION("most requests wait longer and longer, and some get through at once") {
    std::vector<judge::Sample>& samples = run.latencies.disturbed;
    for (std::size_t i = 0; i < samples.size(); ++i)
      samples[i].value += i % 4 == 0 ? 0 : 10 * static_cast<double>(i);
    CHECK(overload_of(run) == "its backlog grew without a fault");
  }
  SECTION("it answers 429") {
    run.load_lowered = true;
    CHECK(overload_of(run) == "it asked for a lower rate");
  }
}

TEST_CASE("requests that the first fault has cost are no overload, but earlier losses are") {
  RunFigures run;
  for (std::int64_t i = 0; i < 26; ++i) run.latencies.undisturbed.push_back({i * 100'000, 400});
  for (std::int64_t i = 26; i < 30; ++i)
    run.latencies.disturbed.push_back({i * 100'000, 9e3, true});
  run.outages = {{"m1", 3'000'000}};
  CHECK(overload_of(run).empty());
  run.outages = {{"m1", 5'000'000}};
  CHECK(overload_of(run) == "4 of 30 requests without a fault never succeeded");
}

TEST_CASE("a shorter mean with one longer outage is not called better") {
  RunFigures group = killed_run({40});
  group.outages[3].ms = 4000;
  CHECK_THAT(conclusion_of(group_and_hsm(group, killed_run({1200}))), Catch::StartsWith("Neither"));
}

TEST_CASE("variants are not ranked by chance, by few faults, or by an overload or a stall") {
  RunFigures hsm = killed_run({1200});
  const auto conclusion = [&hsm] { return conclusion_of(group_and_hsm(killed_run({40}), hsm)); };
  SECTION("the same outages") {
    hsm = killed_run({41, 38});
    CHECK_THAT(conclusion(), Catch::Contains("Neither"));
  }
  SECTION("two faults") {
    hsm = killed_run({1200}, 2);
    CHECK_THAT(conclusion(), Catch::Contains("hsm had fewer than 3 separate faults"));
  }
  SECTION("a backlog") {
    hsm.latencies = queue_run(10, 110, 180).latencies;
    CHECK_THAT(conclusion(), Catch::Contains("hsm was overloaded"));
  }
  SECTION("a stalling machine") {
    hsm.stalled_share = 0.3;
    CHECK_THAT(conclusion(), Catch::Contains("the machine stalled for 30 % of a run of hsm"));
  }
}

TEST_CASE("an outage without an end can make a variant worse, but never better") {
  RunFigures open = killed_run({1200});
  open.outages.back().to_the_end = true;
  CHECK_THAT(conclusion_of(group_and_hsm(killed_run({40}), open)),
             Catch::StartsWith("hsm is worse than group: a fault stopped it for more than"));
  CHECK_THAT(conclusion_of(group_and_hsm(killed_run({3000}), open)), Catch::Contains("not ranked"));
}

TEST_CASE("the chart of a comparison names each victim as text, and does not grow with the load") {
  RunFigures run = killed_run({40});
  const std::string page = comparison_page(group_and_hsm(run, run));
  CHECK_THAT(page, Catch::Contains(">m&lt;1&gt;</text>"));
  run.latencies = queue_run(100, 5, 180).latencies;
  CHECK(comparison_page(group_and_hsm(run, run)).size() < page.size() + 1000);
}

}  // namespace
}  // namespace roulette::chaos::engine
