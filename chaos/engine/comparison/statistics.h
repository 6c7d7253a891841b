// What the runs of a variant support: percentiles, the mean outage, and its rank against another
// variant. docs/guides/comparing.md describes the method.
//
// Invariant: no percentile is given that its samples cannot bound. Nothing is ranked that was
// overloaded, ran on a stalling machine, or may differ by chance.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "chaos/base/stats/estimate.h"
#include "chaos/engine/comparison/comparison.h"

namespace roulette::chaos::engine {

using Runs = std::span<const RunFigures>;

struct LatencyPhase {
  const char *key, *words;
  std::vector<judge::Sample> judge::PhaseSamples::*samples;
};
inline constexpr LatencyPhase kWithoutFaults{"undisturbed", "without faults",
                                             &judge::PhaseSamples::undisturbed};
inline constexpr LatencyPhase kUnderFaults{"disturbed", "under faults",
                                           &judge::PhaseSamples::disturbed};
inline constexpr std::array kLatencyPhases{kWithoutFaults, kUnderFaults};

// In ms.
struct LatencyFigures {
  std::size_t n = 0, unanswered = 0;  // with an unanswered request, `max` is a lower bound
  std::optional<stats::Estimate> p50, p95, p99;
  double max = 0;
};
[[nodiscard]] LatencyFigures latency_figures(Runs runs, const LatencyPhase& phase);

// Of the outages after the faults, in ms.
struct OutageFigures {
  std::size_t n = 0;
  double mean = 0, max = 0, mean_restart = 0;  // see FaultOutage::restart_ms
  std::optional<stats::Estimate> estimate;     // of `mean`
  bool to_the_end = false;                     // then all are lower bounds
  double usual = 0;  // the median latency without faults, of the slowest run
  stats::Batches batches;
};
[[nodiscard]] OutageFigures outage_figures(Runs runs);
// The same figure as a run's verdict has, over all runs; nothing if one of them had no load.
[[nodiscard]] std::optional<BlowStall> longest_stall(Runs runs);
// After each kind of fault.
[[nodiscard]] std::map<std::string, BlowStall> longest_stalls(Runs runs);

// All samples of the run, in the order of their starts.
[[nodiscard]] std::vector<judge::Sample> samples_of(const RunFigures& run);
// What shows that the system did not keep up with the load; empty if nothing does.
[[nodiscard]] std::string overload_of(const RunFigures& run);

// The outage of a variant, against that of the reference.
enum class Rank : std::uint8_t { Shorter, Longer, NotSignificant, NotRanked };
[[nodiscard]] const char* rank_name(Rank rank);  // "shorter", "not-significant"
struct Ranking {
  Rank rank = Rank::NotRanked;
  bool only_at_worst = false;  // the longest outages decide it, and the means do not
  std::string why = {};        // it is not ranked
};
[[nodiscard]] Ranking ranking_of(const Comparison& comparison, const VariantFigures& variant);

}  // namespace roulette::chaos::engine
