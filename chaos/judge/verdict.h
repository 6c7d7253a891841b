// From records to a verdict: one judge reads a run's folder through a list of checkers (checker.h).
//
// Invariant: a missing source, a fault without proof, an unmet floor or an unchecked required
// invariant can never become `pass` (rule no-false-pass). Reads files of docs/reference/records.md
// only; knows no machine and no process.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "chaos/experiment/experiment.h"
#include "chaos/experiment/schedule.h"
#include "chaos/judge/claim.h"
#include "chaos/judge/finding.h"
#include "chaos/judge/rules.h"
#include "chaos/judge/strength.h"
#include "chaos/judge/verdict_coverage.h"
#include "chaos/judge/violation_timeline.h"
#include "chaos/record/interruption.h"
#include "common/base/result.h"

namespace roulette::chaos::judge {

enum class InvariantStatus : std::uint8_t { Pass, Fail, Inconclusive, NotExercised };
[[nodiscard]] const char* status_name(
    InvariantStatus status);  // "pass", "fail", "inconclusive", "not-exercised"

struct InvariantResult {
  std::string id;  // of docs/audit/verdict.md
  InvariantStatus status = InvariantStatus::Inconclusive;
  std::uint64_t checked = 0;            // how many things were compared
  std::vector<std::string> violations;  // each names the record (file:line) and what is wrong;
                                        // capped, with the rest counted
  std::string note;                     // why inconclusive or not exercised
  // What `violations` and `note` display (Findings in checker.h fills all of them).
  std::vector<Finding> findings = {}, notes = {};
  std::uint64_t violation_count = 0;  // also those beyond the cap
  std::string waived_by = {};         // of NotExercised: the key of the file that allows that
  // The violation whose deciding_record() has the lowest line, also beyond the cap. Lines are
  // compared only within the file that was reported first. It is not stored.
  std::optional<Finding> earliest = {};
};

// The violations and doubts of a verdict's claims, as it lists them for people.
struct Reasons {
  std::vector<Finding> fail;
  std::vector<Finding> inconclusive;
};

enum class VerdictKind : std::uint8_t { Pass, Fail, Inconclusive };
[[nodiscard]] const char* verdict_name(VerdictKind verdict);
[[nodiscard]] int verdict_exit_code(VerdictKind verdict);  // 0, 1, 2
// Fail is worse than inconclusive, which is worse than pass.
[[nodiscard]] bool is_worse(VerdictKind verdict, VerdictKind than);

struct Quantiles {
  std::uint64_t n = 0;
  double p50 = 0, p95 = 0, p99 = 0, max = 0;
  // Of `n`: requests that never got their answer. Each counts with the time until the run ended.
  std::uint64_t unanswered = 0;
};

// Of the proven faults of one kind, in ms.
struct SignalFigures {
  Quantiles outage;  // of the service
  Quantiles rejoin;  // until the victim was shown to work again, of those that were
};

// The buckets of an HDR histogram that are not empty: the highest value in us, and the count.
using Buckets = std::vector<std::pair<std::int64_t, std::uint64_t>>;

// Of a run that an earlier release judged: what its verdict.json states, and what today's rules
// derive from its records. `Verdict::verdict` is the worse one.
struct OlderVerdict {
  RulesVersion rules = kFirstRules;
  VerdictKind stated = VerdictKind::Inconclusive, today = VerdictKind::Inconclusive;
};

// One part of the system under test.
struct Component {
  std::string name;
  std::string restart, ready;  // how to start it again, and how to see that it serves; may be empty
  bool is_witness = false;     // the node, from which the run reads what was paid
};

// What is under test, and the words for it. Displays read these and never ask which kind of system
// it was. They follow from the experiment alone and are not in verdict.json.
struct Labels {
  std::string operation;          // "payment"
  std::string operation_latency;  // what `withdrawal_*` measures: "request to broadcast"
  std::string signing_latency;    // likewise `signing_*`; empty where it is not measured
  std::string record_folders;     // "state/, logs/"
  std::string signature_file;     // in which the system signs the run's records; empty: it cannot
  bool signature_optional = false;  // its key is in a token, which signs payments only
  std::vector<Component> components;
  std::string process_suffix;  // after a component's name in the records: "-N"
  std::string plan_json;       // an object: what a report's plan says about the system
  std::string report_json;     // an object: the sentences and tables of a report (web/page.js)
  std::string identity_json;   // runs are comparable only where this is equal
  std::vector<Bound> bounds;   // of its parts and its workload
};
[[nodiscard]] Labels labels_of(const experiment::Experiment& experiment);

// A bound that the experiment file sets, beside what the run measured. Not in verdict.json.
struct Objective {
  std::string what, wanted, measured;
  bool met = false;
};

struct Verdict {
  VerdictKind verdict = VerdictKind::Inconclusive;
  std::vector<Claim> claims;
  Reasons findings;
  std::vector<std::string> reasons;  // the text of each of `findings`, the gravest first
  std::uint64_t seed = 0;
  std::string schedule_hash;
  std::vector<InvariantResult> invariants;  // in the order of docs/audit/verdict.md
  std::uint64_t faults_requested = 0, faults_fired = 0, faults_proven = 0;
  std::map<std::string, std::uint64_t> faults_by_point;
  std::uint64_t load_requested = 0, load_acknowledged = 0, load_settled = 0, load_rejected = 0,
                load_refused = 0, load_indeterminate = 0;
  Quantiles signing_undisturbed, signing_disturbed, withdrawal_undisturbed,
      withdrawal_disturbed;                      // ms
  std::map<std::string, Quantiles> recovery_ms;  // by role
  double availability = 0;  // answered by 2xx within 1 s / all intended new requests
  std::map<std::string, double> memory_mb;  // by role, the highest seen
  std::map<std::string, double>
      steady_state;  // metric of the file's hypothesis -> what was measured
  Coverage coverage;
  Strength strength;
  std::vector<Outage> outages;
  // Where a workload measures them; otherwise empty, and not in verdict.json.
  std::map<std::string, SignalFigures> by_signal;
  std::map<std::string, Buckets> histograms;  // of `withdrawal_*`: "undisturbed", "disturbed"
  std::optional<OlderVerdict> older;  // not in verdict.json
  // "12 kills, 301 payments: none lost, none paid twice", or what the records say instead. Not in
  // verdict.json.
  std::string headline;
  std::vector<ViolationTimeline>
      stories;  // where a checker has them: what went wrong; not there either
  // The result in one plain sentence, without a period; of a failure, `harm` where there is one.
  std::string summary;
  std::string harm;  // "1 of 57 payments was made twice"
  std::vector<Objective> objectives;
  Labels labels;

  // What the run's verdict.json says, and what today's rules say.
  [[nodiscard]] RulesVersion stated_rules() const { return older ? older->rules : kCurrentRules; }
  [[nodiscard]] VerdictKind stated() const { return older ? older->stated : verdict; }
  [[nodiscard]] VerdictKind today() const { return older ? older->today : verdict; }
};
// Fail if any claim is violated, else inconclusive if any is open or there is none.
[[nodiscard]] VerdictKind result_of(const std::vector<Claim>& claims);
// Sets `verdict` from the claims, and `findings`, `reasons` and `summary` from `listed`.
void set_result(Verdict& verdict, Reasons listed);

// An entry of `coverage.limits` in verdict.json: a waiver or a note of a claim.
struct ClaimLimit {
  Finding finding;
  std::string claim;
  std::string waived_by = {};  // empty for a note
};
[[nodiscard]] std::vector<ClaimLimit> limits_of(const Verdict& verdict);
// Invariants that neither hold nor fail here, since nothing in the run could try them, and were not
// required: one that was stands among the reasons instead.
[[nodiscard]] std::vector<std::string> not_applicable(const Verdict& verdict);

// What the tool knows and no record says.
struct RunFacts {
  bool interrupted = false;
  std::string interruption;                // stop condition, signal, pre-flight
  record::Stopper stopped_by = record::Stopper::Rule;  // if `interrupted`
  std::vector<std::string> unasked_exits;  // each makes the verdict `fail`
  std::vector<std::string>
      problems;  // steps of the end of the run that failed: at best `inconclusive`
  std::vector<std::string> problems_after_stop;  // those of them that an interruption can cause
  std::string schedule_hash;
  std::map<std::string, double> memory_mb;
  std::vector<experiment::FaultInstance>
      unscheduled;                                // struck besides the schedule: a matrix's cells
  FolderVersion folder_version = FolderVersion::Current;
  // Where these facts are from journal.json: what happened to the folder since the run ended.
  std::optional<std::vector<Finding>> damage;
};

// `run_dir` is a finished run folder. Fails only when the folder itself cannot be read.
[[nodiscard]] Result<Verdict> judge(const std::string& run_dir,
                                    const experiment::Experiment& experiment,
                                    const RunFacts& facts);
[[nodiscard]] std::string verdict_json(const Verdict& verdict);  // verdict.json
// `strength` of verdict.json.
[[nodiscard]] std::string strength_json(const Strength& strength, const std::string& operation);

}  // namespace roulette::chaos::judge
