// A year of tests on one page: per service its recovery objective beside the worst that was
// measured, the last test, who tested and who operates; findings with the run that retested them.
//
// Invariant: every figure is of an authentic bundle that programme.yaml names. Any other bundle,
// and any logged run without one, is reported by name. What could not be checked is listed in
// `limits`. Nothing here says that a requirement is met: that is for people to judge.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "chaos/evidence/programme/evidence_run.h"
#include "chaos/evidence/programme/programme_file.h"

namespace roulette::chaos::evidence::programme {

// Finding: something is not as the programme says it must be (exit code 1). Missing: it cannot be
// judged (2).
enum class Gravity : std::uint8_t { Finding, Missing };
struct Concern {
  Gravity gravity = Gravity::Finding;
  std::string service;  // empty: of the whole programme
  std::string what;     // with what to do
};

struct Worst {
  double ms = 0;
  std::string bundle;
};
enum class Approval : std::uint8_t { Ungoverned, Approved, Exempt, Unapproved };  // the last wins
[[nodiscard]] const char* approval_name(Approval approval);
struct TestRow {
  TestEntry entry;
  std::string run, sha256, signer, scenario, headline, strength;
  Day day = 0;
  judge::VerdictKind verdict = judge::VerdictKind::Inconclusive;
  std::optional<double> recovery_ms;  // the worst of that run; none where nobody had to recover
  bool never_back = false;            // or not before the load ended
  double unexcused_ms = 0;            // as judge::Recoveries has it
  bool views_checked = true;
  std::int64_t start_s = 0;
  std::set<std::string> signed_testers, approvers;
  Approval approval = Approval::Ungoverned;
  bool date_confirmed = false;  // by a time stamp of the authority in `tsa`
  // False if its approval, records or date are in doubt, or if it expects a duplicate payment. It
  // can then only count against the year.
  bool counts = true;
  bool without_faults = false;                // no proven one tests an operation
  std::vector<std::string> earlier_attempts;  // that did not pass, since the test last passed
  std::vector<std::string> tested;            // its software, as lines
  std::vector<ControlStatement> controls;
  std::set<std::string> parts, parts_hit;                  // `parts` is without the node
  [[nodiscard]] std::vector<std::string> testers() const;  // from signatures, if there are any
  // The objective is met only if a hold of blocks caused a wait.
  [[nodiscard]] bool recovery_in_doubt(const ServiceEntry& service) const {
    const double objective_ms = service.recovery_objective_s * 1000;
    return recovery_ms.value_or(0) <= objective_ms && unexcused_ms > objective_ms;
  }
  [[nodiscard]] bool is_conclusive() const {
    return counts && !without_faults && verdict != judge::VerdictKind::Inconclusive;
  }
};
// A run as an audit log has it.
struct LoggedRun {
  std::string log;  // fingerprint
  std::uint64_t entry = 0;
  std::int64_t at = 0;
  std::string name, folder, experiment, who;
  std::set<std::string> approvers;
  std::string ended;                      // the hash of that entry; empty if it never ended
  std::string verdict, journal;           // empty if the log has none
  bool aborted = false;                   // so it may have left nothing to bundle
  bool logs_verdict = false;              // its release logs verdicts and knows checkpoints
  bool verdict_due = false;               // the log is a folder's, and should have the verdict
  bool trusted = true;                    // `governance` names its log, or is not given
  std::optional<std::int64_t> stamped_s;  // the earliest time stamp that covers its end
  bool clock_wrong = false;
  std::string bundle, explanation;
  [[nodiscard]] std::string label() const;    // "entry 12 (payout.yaml, 2026-03-20, by ada)"
  [[nodiscard]] std::string outcome() const;  // its verdict, or why it has none
};
struct LogRow {
  std::string fingerprint, source;
  std::size_t entries = 0;
  std::string head;        // the hash of its last entry
  std::string checkpoint;  // when and by whom; empty if there is none
};
struct ServiceSummary {
  std::string name;
  ServiceEntry entry;
  std::optional<Worst> worst;
  std::optional<std::size_t> last_test;  // index of `tests`: the latest with a pass or a fail
  std::size_t tests = 0;
};
enum class FindingState : std::uint8_t { Retested, Open, Overdue };
[[nodiscard]] const char* state_name(FindingState state);  // "retested", "open", "overdue"
struct FindingRow {
  FindingEntry entry;
  FindingState state = FindingState::Open;
  std::string why_open;  // why the run that is named does not retest it; else empty
  std::vector<std::string> changes = {};         // between the two runs
  bool fix_not_shown = false;                    // it was retested, but no record shows a new build
  [[nodiscard]] std::string state_text() const;  // for people: "retested, fix not shown"
};
struct ControlRow {
  Control control;
  std::vector<std::string> evidence = {}, against = {}, not_shown = {};  // each with its bundles
  std::vector<std::string> services = {};  // with evidence, and no open failure against it
};

struct Programme {
  std::string title;
  Day from = 0, to = 0, as_of = 0, today = 0;
  bool pinned = false;  // programme.yaml says whose bundles count
  std::vector<ServiceSummary> services;
  std::vector<TestRow> tests;  // by day
  std::vector<FindingRow> findings;
  std::vector<ControlRow> controls;
  std::vector<Concern> concerns;
  std::vector<std::string> limits;  // what was not checked, or rests on a person's word
  // Services with a bundle that was left out, or with an open finding of an earlier period.
  std::set<std::string> doubted;
  std::vector<LogRow> logs;
  std::vector<LoggedRun> logged_runs;                                              // by time
  void add(Gravity gravity, const std::string& service, const std::string& what);  // once
  [[nodiscard]] std::size_t count(Gravity gravity) const;
};

// A bundle beside programme.yaml: what it shows, or why it shows nothing.
struct FoundBundle {
  std::string name;
  Result<EvidenceRun> run;
};
class AuditLogs;
[[nodiscard]] Programme make_programme(const ProgrammeFile& file,
                                       const std::vector<FoundBundle>& bundles,
                                       const AuditLogs& logs, Day as_of, Day today);

// From its tests and findings.
[[nodiscard]] std::vector<ControlRow> controls_of(const Programme& programme);

[[nodiscard]] std::string programme_json(const Programme& programme);
// One page without scripts, fonts or pictures from elsewhere; what people wrote stays text.
[[nodiscard]] std::string programme_page(const Programme& programme);
[[nodiscard]] std::string timeline_html(const Programme& programme);  // a section of that page

}  // namespace roulette::chaos::evidence::programme
