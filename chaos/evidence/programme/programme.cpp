// Putting a year together: see programme.h.
#include "chaos/evidence/programme/programme.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <map>
#include <set>

#include "chaos/base/process/software.h"
#include "chaos/evidence/control_claims.h"
#include "chaos/evidence/programme/audit_logs.h"
#include "chaos/evidence/programme/plan_edits.h"
#include "chaos/evidence/programme/reconciliation.h"
#include "chaos/judge/verdict_summary.h"
#include "chaos/judge/wording.h"
#include "common/base/strings.h"

namespace roulette::chaos::evidence::programme {
namespace {

using judge::seconds_text;

constexpr judge::RulesVersion kRulesWithSoftware = 4;  // earlier runs recorded no hashes of parts

// With both results, where the run's own rules and today's give different ones.
std::string headline_with_rules(const judge::Verdict& verdict) {
  const std::vector<std::string> lines = judge::other_result_lines(verdict);
  return lines.empty() ? verdict.headline : verdict.headline + "; " + lines.front();
}

// A new release of this tool does not fix the system that it tests.
Tested system_software(const EvidenceRun& run) {
  Tested out = run.tested;
  std::erase_if(out, [](const auto& item) { return item.part == kToolPart; });
  return out;
}

bool identifies_software(const EvidenceRun& run) {
  return std::ranges::any_of(system_software(run),
                             [](const auto& item) { return !item.value.empty(); });
}

// Another process has other files, and another probe gets another answer, without any new build.
bool shows_new_build(const EvidenceRun& found, const EvidenceRun& retest) {
  if (setting_edits(found, retest).has_other_target) return false;
  Tested comparable = system_software(retest);
  for (const std::string& part : parts_with_edited_probe(found, retest)) {
    std::erase_if(comparable, [&part](const TestedItem& item) {
      return item.part == part && item.kind == "version";
    });
  }
  // A run records that image even if it never starts it. reconfigured_keys() weighs an edit of it.
  std::erase_if(comparable, [](const TestedItem& item) { return item.kind == kUpgradeImage; });
  return compare_tested(system_software(found), comparable).new_build;
}

// The first claim that one run violated and the other did not show to hold; empty if none.
std::string claim_not_retested(const judge::Verdict& found, const judge::Verdict& retest) {
  for (const judge::InvariantResult& violated : found.invariants) {
    const auto holds = [&](const judge::InvariantResult& one) {
      return one.id == violated.id && one.status == judge::InvariantStatus::Pass;
    };
    if (violated.status == judge::InvariantStatus::Fail &&
        (std::ranges::none_of(retest.invariants, holds) ||
         may_rest_on_starvation(retest, violated.id)))
      return violated.id;
  }
  for (const judge::Claim& claim : found.claims) {
    const judge::Claim* again = judge::find_claim(retest.claims, claim.id);
    if (claim.state() == judge::ClaimState::Violated &&
        (again == nullptr || again->state() != judge::ClaimState::Shown))
      return claim.id;
  }
  return "";
}

// How the retest is an easier test than the run that failed; empty if it is not.
std::string strength_not_retested(const judge::Strength& found, const judge::Strength& retest) {
  if (const auto bound = judge::weakened_bound(found.objectives, retest.objectives))
    return "has a milder " + bound->key + " than the " + std::to_string(bound->value) +
           " of the run that failed";
  for (const std::string& part : found.parts_hit) {
    if (!retest.parts_hit.contains(part))
      return "did not hit " + part + " as a part that takes part in an operation";
  }
  return "";
}

// What the retest has dropped of the system that failed; empty if it may close the finding. A fix
// can retire a part, but no record tells that from leaving the part out of the test.
std::string system_not_retested(const EvidenceRun& found, const EvidenceRun& retest,
                                bool has_stated_fix) {
  const judge::Strength& strength = found.verdict.strength;
  const std::vector<std::string> dropped = not_kept(found, retest);
  for (const std::string& name : dropped) {
    if (retest.verdict.strength.parts.contains(name)) continue;  // a key of that name, as `etcd`
    if (strength.parts.contains(name) || strength.other_parts_hit.contains(name))
      return "lacks the part " + name + ": test it again under that name";
  }
  if (dropped.empty() || has_stated_fix) return "";
  return "did not keep " + joined(dropped, ", ") +
         " as in the run that failed. If that change is the fix, state it in `fix`";
}

bool hit_only_bystanders(const judge::Strength& strength) {
  return strength.faults.empty() && !strength.other_parts_hit.empty();
}

// "system.payment.refused, system.payment.wallet"; empty if none was added, removed or changed.
std::string changed_settings(const EvidenceRun& found, const EvidenceRun& retest) {
  std::map<std::string, std::string> changed;
  std::ranges::set_symmetric_difference(found.settings, retest.settings,
                                        std::inserter(changed, changed.end()));
  return joined(changed, ", ", [](const auto& one) { return "system." + one.first; });
}

std::vector<std::string> retest_changes(const EvidenceRun& found, const EvidenceRun& retest) {
  std::vector<std::string> out = compare_tested(found.tested, retest.tested).lines();
  if (const std::string keys = joined(reconfigured_keys(found, retest), ", "); !keys.empty())
    out.push_back("the experiment file configures the system differently: " + keys);
  if (const std::string other = difference(found.plan, retest.plan); !other.empty())
    out.push_back("the retest differs in " + other);
  return out;
}

void measure_recovery(const EvidenceRun& run, TestRow& row) {
  for (const auto& [what, outages] : run.outages) {
    for (const double ms : outages.ms) row.recovery_ms = std::max(row.recovery_ms.value_or(0), ms);
    row.never_back = row.never_back || outages.away > 0;
    row.unexcused_ms = std::max(row.unexcused_ms, outages.unexcused_ms);
  }
}

bool measures_service(const EvidenceRun& run) {
  return std::ranges::any_of(run.outages, [&](const auto& one) {
    return !one.second.ms.empty() && !run.verdict.strength.other_parts_hit.contains(one.first);
  });
}

// "bitcoind" of "/usr/bin/bitcoind", and of the image "example.org/bitcoind:27@sha256:ab".
std::string program_of(const TestedItem& item) {
  const std::string path = item.name.substr(0, item.name.find("@sha256:"));
  const std::string file = path.substr(path.rfind('/') + 1);
  return file.substr(0, file.find(':'));
}

// Any part can name the node's address as its `ready`. So it must have run a node and nothing else,
// apart from what starts one: a shell, or the dynamic loader.
bool ran_only_node(const Tested& tested, const std::string& part) {
  static const std::set<std::string> kNodes{"anvil", "bitcoin", "bitcoin-core", "bitcoin-node",
                                            "bitcoind"};
  static const std::set<std::string> kShells{"bash", "dash", "sh"};
  bool has_node = false;
  for (const TestedItem& item : tested) {
    if (item.part != part || (item.kind != "executable" && item.kind != "image")) continue;
    const std::string program = program_of(item);
    if (kNodes.contains(program))
      has_node = true;
    else if (!kShells.contains(program) && !program.starts_with("ld-"))
      return false;
  }
  return has_node;
}

TestRow test_row(const TestEntry& entry, const EvidenceRun& run) {
  TestRow row;
  row.entry = entry;
  row.run = run.run;
  row.sha256 = run.sha256;
  row.signer = run.signer;
  row.scenario = run.title;
  row.headline = headline_with_rules(run.verdict);
  row.start_s = run.start_s;
  row.day = day_of(run.start_s);
  row.verdict = run.verdict.verdict;
  row.views_checked = run.views_checked;
  row.controls = run.controls;
  row.parts = run.verdict.strength.parts;
  for (const judge::Component& part : run.verdict.labels.components) {
    if (part.is_witness && ran_only_node(run.tested, part.name)) row.parts.erase(part.name);
  }
  row.parts_hit = run.verdict.strength.parts_hit;
  std::ranges::transform(run.tested, std::back_inserter(row.tested), tested_line);
  row.counts = !run.expects_duplicate;
  row.without_faults =
      (run.proven_rules && run.proven_rules->empty()) || hit_only_bystanders(run.verdict.strength);
  row.strength = judge::strength_sentence(run.verdict.strength, run.verdict.labels.operation);
  measure_recovery(run, row);
  return row;
}

class Maker {
 public:
  Maker(const ProgrammeFile& file, const std::vector<FoundBundle>& bundles, Day as_of, Day today)
      : file_(file) {
    out_.today = today;
    out_.title = file.title;
    out_.from = file.from;
    out_.to = file.to;
    out_.as_of = as_of;
    out_.pinned = !file.trust.empty();
    for (const FoundBundle& bundle : bundles) found_.emplace(bundle.name, &bundle);
  }

  Programme make(const AuditLogs& logs) {
    LogReconciliation reconciliation(file_, logs.review(file_, out_), out_);
    take_tests(reconciliation);
    reconciliation.finish();
    name_unlisted();
    for (const auto& [name, entry] : file_.services) add_service(name, entry);
    for (const FindingEntry& entry : file_.findings) add_finding(entry);
    demand_findings();
    if (out_.as_of < std::min(out_.to, out_.today - 1))
      out_.limits.push_back("test intervals and completeness were checked only up to " +
                            day_text(out_.as_of) + ", because of --as-of");
    out_.controls = controls_of(out_);
    std::stable_sort(out_.concerns.begin(), out_.concerns.end(),
                     [](const Concern& a, const Concern& b) { return a.gravity < b.gravity; });
    return std::move(out_);
  }

 private:
  void concern(Gravity gravity, const std::string& service, const std::string& what) {
    out_.add(gravity, service, what);
  }

  void take_tests(LogReconciliation& reconciliation) {
    std::map<std::string, std::string> seen;  // run -> bundle
    for (const TestEntry& entry : file_.tests) {
      if (const std::string why = defect_of(entry, seen); !why.empty()) {
        concern(Gravity::Missing, entry.service, entry.bundle + " left out: " + why);
        out_.doubted.insert(entry.service);
        continue;
      }
      const EvidenceRun& run = *found_.at(entry.bundle)->run;
      taken_.emplace(entry.bundle, &run);
      if (!is_of_period(run)) continue;
      out_.tests.push_back(test_row(entry, run));
      reconciliation.check_test(run, out_.tests.back());
      if (run.expects_duplicate)
        out_.limits.push_back(entry.bundle +
                              " does not count: it expects a payment to be made twice");
      else if (hit_only_bystanders(run.verdict.strength))
        out_.limits.push_back(entry.bundle + " meets no test interval: its faults hit only " +
                              joined(run.verdict.strength.other_parts_hit, ", ") +
                              ", not shown to take part in an operation");
      else if (out_.tests.back().without_faults)
        out_.limits.push_back(entry.bundle + " meets no test interval: it has no proven fault");
    }
    std::ranges::stable_sort(out_.tests, {}, &TestRow::start_s);
  }

  // An exploration can begin in one period and continue in the next.
  [[nodiscard]] bool is_of_period(const EvidenceRun& run) const {
    return std::ranges::any_of(run.marks,
                               [&](const RunMark& mark) { return file_.covers(mark.start_s); });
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
    if (day > file_.to || (!is_of_period(*run) && !found_something(entry.bundle)))
      return "it ran on " + day_text(day) + ", outside the programme's period";
    if (day > out_.today) return "it is dated " + day_text(day) + ", which is in the future";
    for (const RunMark& mark : run->marks)
      if (seen.contains(mark.records)) return "the same run as " + seen.at(mark.records);
    for (const RunMark& mark : run->marks) seen.emplace(mark.records, entry.bundle);
    return "";
  }

  // An earlier year's run stays as what found something that this year mends.
  [[nodiscard]] bool found_something(const std::string& bundle) const {
    return std::any_of(file_.findings.begin(), file_.findings.end(),
                       [&](const FindingEntry& finding) { return finding.found_in == bundle; });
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
    ServiceSummary row{name, entry, {}, {}, 0};
    bool measured = false;  // any test can miss the objective, but not any can meet it
    for (std::size_t i = 0; i < out_.tests.size(); ++i) {
      const TestRow& test = out_.tests[i];
      if (test.entry.service != name) continue;
      ++row.tests;
      if (test.is_conclusive()) row.last_test = i;
      if (test.recovery_ms && (!row.worst || *test.recovery_ms > row.worst->ms))
        row.worst = Worst{*test.recovery_ms, test.entry.bundle};
      if (test.is_conclusive() && measures_service(*taken_.at(test.entry.bundle))) measured = true;
      if (test.recovery_in_doubt(entry))
        concern(Gravity::Missing, name,
                test.entry.bundle +
                    " cannot show whether the recovery objective was met: orders waited " +
                    seconds_text(test.unexcused_ms) +
                    ", perhaps for a block that the run held. Replace it with a test whose "
                    "`hold_blocks_s` is well below the objective");
      if (!test.never_back) continue;
      measured = true;
      concern(Gravity::Finding, name,
              test.entry.bundle + ": a process had not recovered when the run ended");
    }
    judge_service(row, measured);
    out_.services.push_back(std::move(row));
  }

  void judge_service(const ServiceSummary& row, bool measured) {
    const double objective_ms = row.entry.recovery_objective_s * 1000;
    if (!row.last_test) {
      concern(
          Gravity::Missing, row.name,
          "no test in this period passed or failed with a fault that tests an operation: run one, "
          "bundle it and list it under `tests`");
      return;
    }
    if (!measured)
      concern(Gravity::Missing, row.name,
              "no test measured a recovery: add one that kills and restarts a process that takes "
              "part in an operation");
    if (row.worst && row.worst->ms > objective_ms)
      concern(Gravity::Finding, row.name,
              "recovery took " + seconds_text(row.worst->ms) + " in " + row.worst->bundle +
                  ", the objective is " + seconds_text(objective_ms));
    if (row.entry.test_every_days)
      check_intervals(row.name, *row.entry.test_every_days);
    else
      out_.limits.push_back(row.name + " has no test interval: add `test_every_days`");
    check_subjects(row.name);
    check_latest_tests(row.name);
  }

  // An earlier pass does not explain what a later run saw. A scenario may have been retired, so
  // only the service's last test needs action.
  void check_latest_tests(const std::string& service) {
    std::set<std::string> scenarios;
    for (auto test = out_.tests.rbegin(); test != out_.tests.rend(); ++test) {
      const bool in_doubt = test->verdict == judge::VerdictKind::Inconclusive;
      if (test->entry.service != service || test->day > out_.as_of) continue;
      if (!in_doubt && !test->is_conclusive()) continue;
      if (!scenarios.insert(test->scenario).second || !in_doubt) continue;
      const std::string& bundle = test->entry.bundle;
      if (scenarios.size() == 1)
        concern(Gravity::Missing, service,
                "the latest test, " + bundle + ", is inconclusive: remove the cause and repeat it");
      else
        out_.limits.push_back(bundle + " is inconclusive, and its scenario was not tested again");
    }
  }

  // Only programme.yaml says which service a bundle tested.
  void check_subjects(const std::string& service) {
    std::map<std::string, std::string> first_bundles;  // by what was under test
    for (const TestRow& test : out_.tests) {
      if (test.entry.service == service && test.is_conclusive())
        first_bundles.emplace(taken_.at(test.entry.bundle)->plan.subject, test.entry.bundle);
    }
    if (first_bundles.size() > 1)
      out_.limits.push_back(
          "the tests of " + service + " differ in what is under test: " +
          joined(first_bundles, ", ", [](const auto& one) { return one.second; }));
  }

  void check_intervals(const std::string& service, Day most) {
    const Day until = std::min(out_.as_of, out_.to);
    const std::string too_long = ", more than " + std::to_string(most) + " days";
    const auto check_gap = [&](Day from, Day to) {
      if (to - from > most)
        concern(Gravity::Finding, service,
                "not tested between " + day_text(from) + " and " + day_text(to) + too_long);
    };
    std::optional<Day> last;
    for (const TestRow& test : out_.tests) {
      if (test.entry.service != service || !test.is_conclusive() || test.day > until) continue;
      check_gap(last.value_or(out_.from), test.day);
      last = test.day;
    }
    if (!last) return check_gap(out_.from, until);
    if (until - *last > most)
      concern(Gravity::Finding, service,
              "last tested on " + day_text(*last) + too_long + " ago: test it now");
  }

  // Why the named run does not show that a finding is mended; empty when it does.
  [[nodiscard]] std::string retest_defect(const FindingEntry& entry) const {
    const std::string& name = entry.retested_in;
    if (!taken_.contains(name)) return name + " was left out, so it is not evidence";
    const EvidenceRun& retest = *taken_.at(name);
    if (retest.verdict.verdict != judge::VerdictKind::Pass)
      return "the verdict of " + name + " is " + judge::verdict_name(retest.verdict.verdict);
    if (!taken_.contains(entry.found_in)) return entry.found_in + ", which found it, was left out";
    const EvidenceRun& found = *taken_.at(entry.found_in);
    if (retest.start_s <= found.start_s) return name + " is not later than the run that found it";
    if (found.plan.faults != retest.plan.faults)
      return name + " did not have the same faults as " + entry.found_in;
    if (found.proven_rules && retest.proven_rules &&
        !std::ranges::includes(*retest.proven_rules, *found.proven_rules))
      return name + " did not inject every fault that " + entry.found_in + " did";
    if (const std::string id = claim_not_retested(found.verdict, retest.verdict); !id.empty())
      return name + " did not check " + id;
    const std::string easier =
        strength_not_retested(found.verdict.strength, retest.verdict.strength);
    if (!easier.empty()) return name + " " + easier;
    if (const std::string key = lightened_key(found, retest); !key.empty())
      return name + " may be a lighter test: set " + key + " as in " + entry.found_in;
    const std::string other = system_not_retested(found, retest, !entry.fix.empty());
    if (!other.empty()) return name + " " + other;
    const SettingEdits edits = setting_edits(found, retest);
    if (!edits.milder.empty())
      return name + " may be a milder test: set " + joined(edits.milder, ", ") + " as in " +
             entry.found_in;
    if (!edits.unclear.empty() && entry.fix.empty())
      return name + " changes " + joined(edits.unclear, ", ") +
             ", which can hide the failure. If the fix needs that change, state it in `fix`";
    const auto counts = [&](const TestRow& one) { return one.entry.bundle == name && one.counts; };
    return std::ranges::any_of(out_.tests, counts) ? "" : name + " does not count as a test";
  }

  // A system that fails and then passes unchanged fails intermittently.
  void check_fix(FindingRow& row) {
    const FindingEntry& entry = row.entry;
    const EvidenceRun &found = *taken_.at(entry.found_in), &retest = *taken_.at(entry.retested_in);
    row.changes = retest_changes(found, retest);
    if (const std::string other = difference(found.plan, retest.plan); !other.empty())
      out_.limits.push_back("the retest of " + entry.id + " differs in " + other);
    if (const std::string keys = changed_settings(found, retest); !keys.empty())
      out_.limits.push_back("the retest of " + entry.id + " has other settings: " + keys);
    if (const std::string keys = joined(setting_edits(found, retest).unclear, ", "); !keys.empty())
      out_.limits.push_back("the retest of " + entry.id + " may be milder because of " + keys);
    if (const std::string dropped = joined(not_kept(found, retest), ", "); !dropped.empty())
      out_.limits.push_back("the retest of " + entry.id + " did not keep " + dropped);
    if (const std::string parts = joined(parts_with_edited_probe(found, retest), ", ");
        !parts.empty())
      out_.limits.push_back(
          "the retest of " + entry.id +
          " has another `version` probe, whose answer shows no new build: " + parts);
    if (found.verdict.verdict != judge::VerdictKind::Fail || shows_new_build(found, retest)) return;
    if (!entry.fix.empty())
      out_.limits.push_back("no record shows the fix of " + entry.id + ": " + entry.fix);
    else if (found.verdict.stated_rules() < kRulesWithSoftware && !identifies_software(found))
      out_.limits.push_back(entry.found_in +
                            " does not identify its software, so no record shows "
                            "a fix of " +
                            entry.id);
    else if (const std::string keys = joined(reconfigured_keys(found, retest), ", "); !keys.empty())
      out_.limits.push_back("the retest of " + entry.id +
                            " shows no new build, only an edited experiment file: " + keys);
    else
      row.why_open =
          "the test was repeated until it passed: " + entry.retested_in +
          " shows no change of the system. If a change is not recorded, state it in `fix`";
    row.fix_not_shown = row.why_open.empty();
  }

  void add_finding(const FindingEntry& entry) {
    FindingRow row{entry, FindingState::Open, ""};
    if (!entry.retested_in.empty()) row.why_open = retest_defect(entry);
    if (!entry.retested_in.empty() && row.why_open.empty()) check_fix(row);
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
    const auto found = taken_.find(entry.found_in);
    if (row.state != FindingState::Retested && found != taken_.end() &&
        !is_of_period(*found->second))
      out_.doubted.insert(entry.service);
    out_.findings.push_back(std::move(row));
  }

  // A failed run that nobody wrote down is forgotten by the next audit.
  void demand_findings() {
    std::set<std::string> known;
    for (const FindingEntry& entry : file_.findings) known.insert(entry.found_in);
    for (const TestRow& test : out_.tests) {
      if (test.verdict == judge::VerdictKind::Fail && !known.contains(test.entry.bundle))
        concern(Gravity::Finding, test.entry.service,
                test.entry.bundle +
                    " failed and no finding names it: add one with owner and "
                    "deadline");
    }
  }

  const ProgrammeFile& file_;
  std::map<std::string, const FoundBundle*> found_;
  std::map<std::string, const EvidenceRun*> taken_;  // by bundle: those that are evidence
  Programme out_;
};

}  // namespace

const char* state_name(FindingState state) {
  constexpr std::array kNames{"retested", "open", "overdue"};
  return kNames.at(static_cast<std::size_t>(state));
}

std::string FindingRow::state_text() const {
  return std::string(state_name(state)) + (fix_not_shown ? ", fix not shown" : "");
}

const char* approval_name(Approval approval) {
  constexpr std::array kNames{"ungoverned", "approved", "exempt", "unapproved"};
  return kNames.at(static_cast<std::size_t>(approval));
}

std::vector<std::string> TestRow::testers() const {
  if (signed_testers.empty()) return entry.tested_by;
  return {signed_testers.begin(), signed_testers.end()};
}

void Programme::add(Gravity gravity, const std::string& service, const std::string& what) {
  const auto same = [&](const Concern& one) { return one.service == service && one.what == what; };
  if (std::ranges::none_of(concerns, same)) concerns.push_back({gravity, service, what});
}

std::size_t Programme::count(Gravity gravity) const {
  return static_cast<std::size_t>(
      std::count_if(concerns.begin(), concerns.end(),
                    [&](const Concern& concern) { return concern.gravity == gravity; }));
}

Programme make_programme(const ProgrammeFile& file, const std::vector<FoundBundle>& bundles,
                         const AuditLogs& logs, Day as_of, Day today) {
  return Maker(file, bundles, as_of, today).make(logs);
}

}  // namespace roulette::chaos::evidence::programme
