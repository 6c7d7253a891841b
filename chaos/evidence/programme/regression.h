// Whether a build is slower or weaker than its baseline: availability, latency, recovery,
// invariants.
//
// Invariant: a line `holds` only where both sides measured enough to see a regression of its bound.
// It is `worse` only when it is beyond the bound and the spread of the records, drawn again by
// seconds or by runs, does not explain that it is worse at all; what is left is open. A machine
// that was slower in the undisturbed phase of the same run excuses as much under faults, never more
// than the bound of that phase itself.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "chaos/evidence/programme/evidence_run.h"

namespace roulette::chaos::evidence::programme {

// Bounds of what is still no regression.
inline constexpr double kMostTimesSlower = 2;  // medians and p99 of payments, recoveries
inline constexpr double kLeastSlowerMs = 25;   // a difference below it is the scheduler's
inline constexpr double kLeastSlowerRecoveryMs = 250;
inline constexpr double kMostLessAvailable = 0.02;  // share of the payments asked for
// Below these no figure holds.
inline constexpr std::size_t kLeastCalmPayments = 30;
inline constexpr std::size_t kLeastPayments = 100;  // fewer have no p99
inline constexpr std::size_t kLeastRecoveries = 3;
// So few payments show a build that is much worse, and none that is not. A p99 needs its hundred.
inline constexpr std::size_t kLeastToFail = 10;

enum class Holding : std::uint8_t { Holds, Worse, Open };
[[nodiscard]] const char* holding_name(Holding holding);  // "holds", "worse", "inconclusive"

struct RegressionLine {
  std::string what;  // "p99 under faults"
  Holding holding = Holding::Open;
  std::optional<double> before, now, bound;
  std::string unit;  // "ms", "%"
  std::string why;   // with the remedy where it is open; empty where it holds
};

struct Regression {
  std::vector<std::string> baseline, runs;  // their sources
  std::vector<RegressionLine> lines;
  std::vector<std::string> changes;       // of the tested software
  [[nodiscard]] Holding holding() const;  // the gravest: worse, then open; open without a line
};

// Runs of one test (TestPlan), at least one on each side.
[[nodiscard]] Regression against_baseline(const std::vector<EvidenceRun>& baseline,
                                          const std::vector<EvidenceRun>& now);

[[nodiscard]] std::string regression_table(const Regression& regression);
[[nodiscard]] std::string regression_json(const Regression& regression);

}  // namespace roulette::chaos::evidence::programme
