// Putting a year together: see programme.h.
#include "chaos/programme/programme.h"

#include <algorithm>
#include <array>
#include <map>
#include <set>

#include "chaos/evidence/controls.h"
#include "chaos/judge/verdict_summary.h"
#include "chaos/judge/wording.h"
#include "chaos/programme/person_name.h"

namespace roulette::programme {
namespace {

using check::seconds_text;

// With both results, where the run's own rules and today's give different ones.
std::string headline_with_rules(const check::Verdict& verdict) {
  const std::vector<std::string> lines = check::other_result_lines(verdict);
  return lines.empty() ? verdict.headline : verdict.headline + "; " + lines.front();
}

std::optional<std::string> same_person(const std::vector<std::string>& a,
                                       const std::vector<std::string>& b) {
  for (const std::string& one : a)
    for (const std::string& other : b)
      if (share_a_person(one, other)) return one;
  return std::nullopt;
}

void measure_recovery(const EvidenceRun& run, TestRow& row) {
  for (const auto& [what, outages] : run.outages) {
    for (const double ms : outages.ms) row.recovery_ms = std::max(row.recovery_ms.value_or(0), ms);
    row.never_back = row.never_back || outages.away > 0;
  }
}

class Maker {
 public:
  Maker(const ProgrammeFile& file, const std::vector<FoundBundle>& bundles, Day as_of)
      : file_(file) {
    out_.title = file.title;
    out_.from = file.from;
    out_.to = file.to;
    out_.as_of = as_of;
    out_.pinned = !file.trust.empty();
    for (const FoundBundle& bundle : bundles) found_.emplace(bundle.name, &bundle);
  }

  Programme make() {
    take_tests();
    name_unlisted();
    for (const auto& [name, entry] : file_.services) add_service(name, entry);
    for (const FindingEntry& entry : file_.findings) add_finding(entry);
    demand_findings();
    out_.controls = controls_of(out_.services, out_.tests);
    std::stable_sort(out_.concerns.begin(), out_.concerns.end(),
                     [](const Concern& a, const Concern& b) { return a.gravity < b.gravity; });
    return std::move(out_);
  }

 private:
  void concern(Gravity gravity, const std::string& service, const std::string& what) {
    out_.concerns.push_back({gravity, service, what});
  }

  void take_tests() {
    std::map<std::string, std::string> seen;  // run -> bundle
    for (const TestEntry& entry : file_.tests) {
      const std::string why = defect_of(entry, seen);
      if (!why.empty())
        concern(Gravity::Missing, entry.service, entry.bundle + " left out: " + why);
      else
        take(entry, *found_.at(entry.bundle)->run);
    }
    std::stable_sort(out_.tests.begin(), out_.tests.end(),
                     [](const TestRow& a, const TestRow& b) { return a.day < b.day; });
  }

  // Why a bundle is no evidence of this year; empty when it is.
  std::string defect_of(const TestEntry& entry, std::map<std::string, std::string>& seen) const {
    const auto found = found_.find(entry.bundle);
    if (found == found_.end()) return "there is no such file in the folder of programme.yaml";
    const Result<EvidenceRun>& run = found->second->run;
    if (!run) return run.error().message;
    if (!file_.trust.empty() &&
        std::find(file_.trust.begin(), file_.trust.end(), run->signer) == file_.trust.end())
      return "signed by " + run->signer + ", which `trust` does not name";
    const Day day = day_of(run->start_s);
    if (day > file_.to || (day < file_.from && !found_something(entry.bundle)))
      return "it ran on " + day_text(day) + ", outside the programme's period";
    const auto [first, fresh] =
        seen.emplace(run->run + " " + std::to_string(run->start_s), entry.bundle);
    return fresh ? "" : "the same run as " + first->second;
  }

  // An earlier year's run stays as what found something that this year mends.
  [[nodiscard]] bool found_something(const std::string& bundle) const {
    return std::any_of(file_.findings.begin(), file_.findings.end(),
                       [&](const FindingEntry& finding) { return finding.found_in == bundle; });
  }

  void take(const TestEntry& entry, const EvidenceRun& run) {
    taken_.emplace(entry.bundle, Taken{run.start_s, run.verdict.verdict, run.plan});
    if (day_of(run.start_s) >= file_.from) add_test(entry, run);
  }

  void add_test(const TestEntry& entry, const EvidenceRun& run) {
    TestRow row{entry,
                run.run,
                run.sha256,
                run.signer,
                run.title,
                headline_with_rules(run.verdict),
                day_of(run.start_s),
                run.verdict.verdict,
                {},
                false,
                run.views_checked,
                evidence::shows_keys(run.verdict)};
    measure_recovery(run, row);
    const auto& operators = file_.services.at(entry.service).operated_by;
    if (const auto person = same_person(entry.tested_by, operators))
      concern(Gravity::Finding, entry.service,
              entry.bundle + " was tested by " + *person +
                  ", who operates the service: have another person test it");
    out_.tests.push_back(std::move(row));
  }

  void name_unlisted() {
    std::set<std::string> listed;
    for (const TestEntry& entry : file_.tests) listed.insert(entry.bundle);
    for (const auto& [name, bundle] : found_) {
      if (!listed.contains(name))
        concern(Gravity::Missing, "",
                name +
                    " left out: programme.yaml does not list it under `tests`, with its service "
                    "and tester");
    }
  }

  void add_service(const std::string& name, const ServiceEntry& entry) {
    ServiceRow row{name, entry, {}, {}, 0};
    bool never_back = false;
    for (std::size_t i = 0; i < out_.tests.size(); ++i) {
      const TestRow& test = out_.tests[i];
      if (test.entry.service != name) continue;
      ++row.tests;
      if (test.verdict != check::VerdictKind::Inconclusive) row.last_test = i;
      if (test.recovery_ms && (!row.worst || *test.recovery_ms > row.worst->ms))
        row.worst = Worst{*test.recovery_ms, test.entry.bundle};
      if (!test.never_back) continue;
      never_back = true;
      concern(Gravity::Finding, name,
              test.entry.bundle + ": a process had not recovered when the run ended");
    }
    judge_service(row, never_back);
    out_.services.push_back(std::move(row));
  }

  void judge_service(const ServiceRow& row, bool never_back) {
    const double objective_ms = row.entry.recovery_objective_s * 1000;
    if (!row.last_test) {
      concern(
          Gravity::Missing, row.name,
          "no test in this period passed or failed: run one, bundle it and list it under `tests`");
      return;
    }
    if (!row.worst && !never_back)
      concern(Gravity::Missing, row.name,
              "no test measured a recovery: add one that kills and restarts a process");
    if (row.worst && row.worst->ms > objective_ms)
      concern(Gravity::Finding, row.name,
              "recovery took " + seconds_text(row.worst->ms) + " in " + row.worst->bundle +
                  ", the objective is " + seconds_text(objective_ms));
    const Day last = out_.tests[*row.last_test].day;
    const Day until = std::min(out_.as_of, out_.to);
    if (row.entry.test_every_days && until - last > *row.entry.test_every_days)
      concern(Gravity::Finding, row.name,
              "last tested on " + day_text(last) + ", more than " +
                  std::to_string(*row.entry.test_every_days) + " days ago: test it now");
  }

  // Why the named run does not show that a finding is mended; empty when it does.
  [[nodiscard]] std::string retest_defect(const FindingEntry& entry) const {
    const auto found = taken_.find(entry.found_in), retest = taken_.find(entry.retested_in);
    if (retest == taken_.end()) return entry.retested_in + " was left out, so it is not evidence";
    if (retest->second.verdict != check::VerdictKind::Pass)
      return "the verdict of " + entry.retested_in + " is " +
             check::verdict_name(retest->second.verdict);
    if (found == taken_.end()) return entry.found_in + ", which found it, was left out";
    if (retest->second.start_s <= found->second.start_s)
      return entry.retested_in + " is not later than the run that found it";
    if (found->second.plan.faults != retest->second.plan.faults)
      return entry.retested_in + " did not have the same faults as " + entry.found_in;
    return "";
  }

  void add_finding(const FindingEntry& entry) {
    FindingRow row{entry, FindingState::Open, ""};
    if (!entry.retested_in.empty()) row.why_open = retest_defect(entry);
    if (!entry.retested_in.empty() && row.why_open.empty())
      row.state = FindingState::Retested;
    else if (out_.as_of > entry.deadline)
      row.state = FindingState::Overdue;
    // In time or not: until it is retested somebody has to mend it.
    if (row.state != FindingState::Retested)
      concern(Gravity::Finding, entry.service,
              entry.id + (row.state == FindingState::Overdue ? " was due on " : " is open until ") +
                  day_text(entry.deadline) + " (" + entry.owner + "): " +
                  (row.why_open.empty() ? "fix it, and name the passing run in retested_in"
                                        : row.why_open));
    out_.findings.push_back(std::move(row));
  }

  // A failed run that nobody wrote down is forgotten by the next audit.
  void demand_findings() {
    std::set<std::string> known;
    for (const FindingEntry& entry : file_.findings) known.insert(entry.found_in);
    for (const TestRow& test : out_.tests) {
      if (test.verdict == check::VerdictKind::Fail && !known.contains(test.entry.bundle))
        concern(Gravity::Finding, test.entry.service,
                test.entry.bundle +
                    " failed and no finding names it: add one with owner and "
                    "deadline");
    }
  }

  const ProgrammeFile& file_;
  std::map<std::string, const FoundBundle*> found_;
  struct Taken {
    std::int64_t start_s = 0;
    check::VerdictKind verdict = check::VerdictKind::Inconclusive;
    TestPlan plan;
  };
  std::map<std::string, Taken> taken_;  // by bundle: those that are evidence
  Programme out_;
};

}  // namespace

const char* state_name(FindingState state) {
  constexpr std::array kNames{"retested", "open", "overdue"};
  return kNames.at(static_cast<std::size_t>(state));
}

std::size_t Programme::count(Gravity gravity) const {
  return static_cast<std::size_t>(
      std::count_if(concerns.begin(), concerns.end(),
                    [&](const Concern& concern) { return concern.gravity == gravity; }));
}

Programme make_programme(const ProgrammeFile& file, const std::vector<FoundBundle>& bundles,
                         Day as_of) {
  return Maker(file, bundles, as_of).make();
}

}  // namespace roulette::programme
