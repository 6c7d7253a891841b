// The standard benchmark: the search for a rate that every variant sustains, and the load and kills
// that replace those of the files. docs/guides/comparing.md describes it.
//
// Invariant: the next run follows from the figures of the earlier ones alone. Runs nothing.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "chaos/engine/comparison/compare.h"
#include "chaos/engine/comparison/comparison.h"

namespace roulette::chaos::engine {

inline constexpr double kLowestBenchmarkRate = 0.5, kHighestBenchmarkRate = 64;  // per second
inline constexpr std::uint32_t kFewestBenchmarkRounds = 2, kDefaultRestartMs = 1000;

// The rate that every variant is to try next, without faults; nothing once the search is over.
// Every variant has tried the same rates.
[[nodiscard]] std::optional<double> next_rate(const Comparison& comparison);
// The highest rate that every variant has sustained.
[[nodiscard]] std::optional<double> sustained_rate(const Comparison& comparison);

struct BenchmarkLoad {
  double rate_per_s = 0;
  std::uint64_t seed = 0;
  std::optional<std::uint32_t> restart_ms = {};  // after each kill; nothing: there are no kills
};
// Of one round of the measurement. Each round has other victims.
[[nodiscard]] BenchmarkLoad measured_load(double sustained_per_s, std::uint64_t seed,
                                          std::uint32_t round, std::uint32_t restart_ms);

// One file of the built-in cluster gives its variants, or those in `schemes`. Otherwise each file
// is one variant. ErrorKind::Usage for a system without a quorum.
[[nodiscard]] Result<ComparePlan> plan_benchmark(const std::vector<experiment::Experiment>& files,
                                                 const std::vector<std::string>& schemes,
                                                 const BenchmarkLoad& load);

}  // namespace roulette::chaos::engine
