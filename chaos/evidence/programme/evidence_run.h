// A finished run as evidence: its records judged again, and what of them a year or a later build is
// held against.
//
// Invariant: an EvidenceRun was derived from raw records, never from a view or a written verdict. A
// bundle gives one only when verify_bundle() has no finding; of one with views of another build
// nothing is taken but records. A folder is as good as who keeps it: it is signed by nobody.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "chaos/evidence/controls.h"
#include "chaos/evidence/tested.h"
#include "chaos/judge/latency.h"
#include "chaos/judge/verdict.h"
#include "common/base/result.h"

namespace roulette::chaos::evidence::programme {

// What a test is, whatever build it meets: two runs of the same are comparable.
struct TestPlan {
  std::string subject;   // shape of the cluster, or names of parts and taps, as JSON
  std::string workload;  // as JSON
  std::string faults;    // as JSON
  friend bool operator==(const TestPlan&, const TestPlan&) = default;
};
[[nodiscard]] TestPlan plan_of(const experiment::Experiment& experiment);
// "its faults and its workload"; empty when both are the same test.
[[nodiscard]] std::string difference(const TestPlan& a, const TestPlan& b);

struct Machine {
  std::string kind;      // "x86_64, 2 cores"; empty where no record says it
  double commit_us = 0;  // of a small write to its disk; 0: not known
};

// What tells one run from all others, and finds it in an audit log. Digests are SHA-256 in hex.
struct RunMark {
  std::string journal;  // the digest of journal.json
  std::string records;  // those of its events and its history, which a new date does not change
  std::string ended;    // that of the last line of its audit log; empty without governance
  std::int64_t start_s = 0;
  judge::VerdictKind verdict = judge::VerdictKind::Inconclusive;
};

struct EvidenceRun {
  std::string source;  // the file or folder, as it was given
  std::string run;     // the run's own name
  std::string sha256;  // of the bundle; empty for a folder
  std::string signer;  // fingerprint; empty for a folder
  std::string title;
  std::int64_t start_s = 0, end_s = 0;  // Unix time
  bool views_checked = true;            // false: made by a build whose views this one does not know
  TestPlan plan;
  Machine machine;
  judge::Verdict verdict;  // the worse one of its own rules and today's
  judge::PhaseSamples payment_ms;
  std::vector<judge::Sample> prompt;
  std::map<std::string, judge::Recoveries> recoveries;
  std::map<std::string, judge::Recoveries> outages;  // as judge::Details has them
  std::vector<RunMark> marks;                        // one, or one for each run of an exploration
  std::optional<std::int64_t> stamped_s;             // the bundle's own time stamp
  std::string setup;  // the file's `cluster` and `system.parts` as JSON, under "cluster", "parts"
  std::map<std::string, std::string> settings;  // the rest of `system` as JSON, by "SECTION.KEY"
  Tested tested;
  std::vector<ControlStatement> controls;
  // The positions in the file's `faults` that have a proven fault; none for an exploration.
  std::optional<std::set<std::uint64_t>> proven_rules;
  // The kind and the victim of each fault that tests an operation: {"upgrade", "api"}. Of an
  // exploration that failed, these two hold only what happened in the runs that failed.
  std::set<std::pair<std::string, std::string>> fault_victims;
  std::set<std::string> restarted_parts;
  bool expects_duplicate = false;  // it passes by paying twice
};

// Adds the `fault_victims` and `restarted_parts` of a run to those of its exploration, which has
// the marks of the earlier runs.
void add_started_programs(const EvidenceRun& run, EvidenceRun& all);

// `trusted`: a fingerprint whose bundle it must be, or empty. Corrupt with the first finding where
// it is not authentic; Usage or Preflight where it cannot be read.
[[nodiscard]] Result<EvidenceRun> read_bundle(const std::string& path, const std::string& trusted);
[[nodiscard]] Result<EvidenceRun> read_run_folder(const std::string& path);

// The bundle of a run, or that of an exploration as one test. `authority`: PEM certificates without
// which its time stamp does not count, or empty. `on_log` gets the audit log of each governed run.
// `payment_ms` and `prompt` stay empty.
using OnAuditLog = std::function<void(std::string text)>;
[[nodiscard]] Result<EvidenceRun> read_test(const std::string& path, const std::string& authority,
                                            const OnAuditLog& on_log);

}  // namespace roulette::chaos::evidence::programme
