// The run's figures: latencies by phase, recovery by role, availability.
//
// Invariant: quantiles are of measured values (nearest rank), never interpolated or smoothed;
// latency of a withdrawal counts from the client's intended start, and one that never completed
// counts until the run ended. Figures never decide a verdict, but the undisturbed p99 sets a bound.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "chaos/judge/history.h"
#include "chaos/judge/verdict.h"

namespace roulette::check {

[[nodiscard]] Quantiles quantiles(std::vector<double> values);
// Withdrawal id -> when a node was first known to hold its transaction, by an answer to a
// coordinator.
[[nodiscard]] std::map<std::string, std::int64_t> first_held(const History& history);
void measure(const History& history, Verdict& verdict);

// A payment, from its client's intended start until it was done, or until the run ended.
struct Wait {
  std::int64_t start_us = 0, end_us = 0;
  bool unanswered = false;
};
// `done_us`: by key. A payment that is not in it and was not refused is unanswered; the first rules
// leave those out.
[[nodiscard]] std::vector<Wait> waits_until(const History& history,
                                            const std::map<std::string, std::int64_t>& done_us);
// The same times by key, of a cluster's withdrawal ids.
[[nodiscard]] std::map<std::string, std::int64_t> times_by_key(
    const History& history, const std::map<std::string, std::int64_t>& by_id);

// What measure() makes its quantiles and its share of, value by value.
struct Sample {
  std::int64_t at_us = 0;  // the client's intended start
  double value = 0;
  bool unanswered = false;  // then `value` is a lower bound
};
struct PhaseSamples {
  std::vector<Sample> undisturbed, disturbed;
};
// Of each payment, in ms; of a system that is not ours, until the service said yes.
[[nodiscard]] PhaseSamples payment_latencies(const History& history);
// 1 for each new payment that was promised within a second, 0 for any other.
[[nodiscard]] std::vector<Sample> prompt_promises(const History& history);
struct Recoveries {
  std::vector<double> ms;  // signal to ready again, of each victim that came back
  std::uint64_t away = 0;  // those that were to come back after their end and were not seen to
};
// By role, or by part.
[[nodiscard]] std::map<std::string, Recoveries> recoveries(const History& history);
// Request (intended start) to the ledger holding its signature, undisturbed, p99 in ms; nothing
// without a sample.
[[nodiscard]] std::optional<double> undisturbed_signed_p99_ms(const History& history);

}  // namespace roulette::check
