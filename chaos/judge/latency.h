// A run's figures, whatever its workload: latencies by phase, stalls, recovery by role.
//
// Invariant: quantiles are of measured values (nearest rank), never interpolated or smoothed; an
// operation's latency counts from the client's intended start, and one that never completed counts
// until the run ended. Figures never decide a verdict, but the undisturbed p99 sets a bound.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "chaos/judge/run_records.h"
#include "chaos/judge/verdict.h"

namespace roulette::chaos::judge {

// An operation, from its client's intended start until it was done, or until the run ended.
struct Wait {
  std::int64_t start_us = 0, end_us = 0;
  bool unanswered = false;
  [[nodiscard]] double ms() const { return static_cast<double>(end_us - start_us) / 1000.0; }
};
struct Sample {
  std::int64_t at_us = 0;  // the client's intended start
  double value = 0;
  bool unanswered = false;  // then `value` is a lower bound
};
struct PhaseSamples {
  std::vector<Sample> undisturbed, disturbed;
};
// In ms. What began outside the load is left out; what a fault may have delayed is disturbed.
[[nodiscard]] PhaseSamples samples_by_phase(const Events& events, const std::vector<Wait>& waits);
[[nodiscard]] Quantiles quantiles(const std::vector<double>& values);
[[nodiscard]] Quantiles quantiles_of(const std::vector<Sample>& samples);

// Each longest interval in which some client was waiting and no operation succeeded.
[[nodiscard]] std::vector<Interval> stalls_between(const std::vector<Interval>& waiting,
                                                   const std::vector<std::int64_t>& successes_us);

struct Recoveries {
  std::vector<double> ms;   // signal to ready again, of each victim that came back
  std::uint64_t away = 0;   // those that were to come back after their end and were not seen to
  double unexcused_ms = 0;  // the longest wait if no hold of blocks excuses any; 0 without payouts
};
// By role, or by part.
[[nodiscard]] std::map<std::string, Recoveries> recoveries(const RunRecords& records);
// Without the faults of a message, which take nothing down. A tap may have both kinds.
[[nodiscard]] std::map<std::string, Recoveries> recoveries_from_outages(const RunRecords& records);

}  // namespace roulette::chaos::judge
