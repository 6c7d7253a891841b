// What the runs of a comparison measured, and the files that show it.
//
// Invariant: every number is taken from a run's records (docs/reference/comparison.md defines each
// column); one that the records do not hold is null with its reason, never zero. A sentence states
// only what its numbers show, also where they show that a spare signer did not help.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "chaos/judge/judged_run.h"

namespace roulette::chaos::engine {

inline constexpr char kComparisonFile[] = "compare.json";

struct BlowStall {
  double ms = 0;
  bool to_the_end = false;  // no operation succeeded afterwards
};

// The longest outage that a proven fault met or that began before the next fault, counted from
// this fault on.
struct FaultOutage {
  std::string victims;
  std::int64_t at_us = 0;
  double ms = 0;
  // Of `ms`, the time before its victim was started again or resumed. 0 if the service worked
  // without the victim. A failover may have needed that time anyway.
  double restart_ms = 0;
  bool to_the_end = false;
};

// One run.
struct RunFigures {
  std::string folder;
  judge::VerdictKind verdict = judge::VerdictKind::Inconclusive;
  std::string why;  // the gravest reason, where it is no pass
  bool only_too_slow = false;  // an overload alone can cause each of its violations
  bool load_lowered = false;   // the system asked for that, so fewer requests were sent
  std::string schedule_hash;
  double rate_per_s = 0;
  std::uint32_t clients = 0;
  std::uint64_t requested = 0, settled = 0, failed = 0, late = 0, refused = 0, rejected = 0;
  std::uint64_t faults_proven = 0, signatures = 0;
  double availability = 0;
  double longest_stall_ms = 0;
  bool has_load = false;            // else no outage was measured
  bool stalled_to_the_end = false;  // no operation succeeded after that outage
  std::map<std::string, BlowStall> stall_by_blow;  // "signer restart", "ledger wiped"
  std::vector<FaultOutage> outages;                // in the order of time
  std::string latency_of;                          // "request to signature"
  judge::PhaseSamples latencies;                   // without heartbeats and the warm-up
  double stalled_share = 0;                        // of the load's time, the machine stalled
  std::map<std::string, judge::Quantiles> recovery_ms;
  std::optional<std::uint64_t> messages, bytes;
  std::string no_traffic;  // why not
  std::optional<double> cpu_us_per_signature;
  std::string no_cpu;
  std::vector<std::string> txids;  // of what was paid, as the chain shows it
};

[[nodiscard]] RunFigures run_figures(const std::string& run_dir, const judge::JudgedRun& run,
                                     std::uint32_t late_ms);
// Sets the longest outage, and the longest after each fault and each kind of fault. That of a kind
// is from `stated`, the verdict's outages, if they have it.
using FaultName = std::string (*)(const judge::FaultRecord&);
void note_outages(const judge::RunRecords& records,
                  const std::vector<judge::ServiceOutage>& outages,
                  const std::vector<judge::Outage>& stated, FaultName name_of, RunFigures& out);

struct VariantFigures {
  std::string name, scheme, shape;
  std::vector<std::string> notes;
  std::vector<RunFigures> repeats;
  std::string caveat = {};  // what limits its figures on this machine, for the table
  std::vector<RunFigures> rate_steps = {};  // the runs without faults of benchmark.h
};
struct UnrunVariant {
  std::string name, why;
};
struct Comparison {
  std::string title, experiment;  // the file's name
  std::uint64_t seed = 0;
  std::string schedule_hash;
  std::uint32_t late_ms = 0;
  std::string operations = "operations", completion = "operation";  // for the sentences
  std::string machine_json;              // an object
  std::vector<VariantFigures> variants;  // the first is the reference
  std::vector<UnrunVariant> not_run;
  bool is_complete = true;  // each planned run of `variants` has its figures, and none was stopped
};

[[nodiscard]] std::string comparison_json(const Comparison& comparison);
// All but the figures, of what comparison_json() wrote. Each run has only its folder.
[[nodiscard]] Result<Comparison> read_comparison(std::string_view text);
[[nodiscard]] std::string comparison_csv(const Comparison& comparison);
[[nodiscard]] std::string comparison_page(const Comparison& comparison);  // HTML
// By name: compare.json, compare.csv, compare.txt and report.html.
[[nodiscard]] std::map<std::string, std::string> comparison_files(const Comparison& comparison);

// The gravest of its runs: fail, then inconclusive, which is also that of a variant without runs.
// A step of the rate counts only if it failed, and not just by its overload.
[[nodiscard]] judge::VerdictKind variant_verdict(const VariantFigures& variant);
[[nodiscard]] judge::VerdictKind comparison_verdict(const Comparison& comparison);

}  // namespace roulette::chaos::engine
