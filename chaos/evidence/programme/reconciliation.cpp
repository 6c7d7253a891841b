// See reconciliation.h.
#include "chaos/evidence/programme/reconciliation.h"

#include <algorithm>
#include <map>

#include "chaos/evidence/govern/audit_log.h"
#include "chaos/evidence/programme/person_name.h"
#include "common/base/strings.h"

namespace roulette::chaos::evidence::programme {
namespace {

constexpr std::int64_t kLongestPreflightS = 3600;   // between a run's start and its `ran` entry
constexpr std::int64_t kLatestStampS = 7 * 86'400;  // after a run's start

bool is_accounted_for(const LoggedRun& run) {
  return !run.bundle.empty() || (run.aborted && !run.explanation.empty());
}

// Later rules may judge the same records more strictly, but never more mildly.
bool is_milder(judge::VerdictKind verdict, const std::string& logged) {
  return verdict != judge::VerdictKind::Fail && logged != "pass" &&
         logged != judge::verdict_name(verdict);
}

}  // namespace

LogReconciliation::LogReconciliation(const ProgrammeFile& file, std::vector<LoggedRun> runs,
                                     Programme& out)
    : file_(file), runs_(std::move(runs)), out_(out) {
  for (const LoggedRun& run : runs_)
    if (file.covers(run.at)) logs_of_period_.insert(run.log);
}

void LogReconciliation::disqualify(TestRow& row, Gravity gravity, const std::string& why) {
  row.counts = false;
  out_.add(gravity, row.entry.service, row.entry.bundle + " does not count: " + why);
}

void LogReconciliation::check_test(const EvidenceRun& run, TestRow& row) {
  std::set<std::string> signers;
  row.date_confirmed = !file_.tsa.empty();  // anybody can issue a stamp
  for (const RunMark& mark : run.marks) {
    std::optional<std::int64_t> stamped_s = run.stamped_s;
    const auto logged =
        mark.ended.empty() ? runs_.end() : std::ranges::find(runs_, mark.ended, &LoggedRun::ended);
    if (logged != runs_.end()) {
      check_against_log(mark, *logged, row);
      if (logged->trusted) signers.insert(logged->who);
      if (logged->stamped_s && (!stamped_s || logged->stamped_s < stamped_s))
        stamped_s = logged->stamped_s;
    } else if (!file_.governance.empty() || !logs_of_period_.empty()) {
      row.approval = Approval::Unapproved;
      disqualify(row, Gravity::Finding, "it is unapproved, because it ran without governance");
    }
    if (!check_date(mark, stamped_s, row)) row.date_confirmed = false;
  }
  if (signers.empty() && file_.people.contains(run.signer)) signers.insert(run.signer);
  check_testers(signers, row);
}

void LogReconciliation::check_against_log(const RunMark& mark, LoggedRun& logged, TestRow& row) {
  if (!logged.trusted) {
    row.approval = Approval::Unapproved;
    disqualify(row, Gravity::Finding,
               "it is unapproved, because `governance` does not name its audit log " + logged.log);
  } else {
    row.approval =
        std::max(row.approval, logged.approvers.empty() ? Approval::Exempt : Approval::Approved);
    for (const std::string& approver : logged.approvers) row.approvers.insert(person(approver));
  }
  if (!logged.verdict.empty() &&
      (logged.journal != mark.journal || is_milder(mark.verdict, logged.verdict)))
    return disqualify(row, Gravity::Finding,
                      "its records were changed after the run: the audit log has another digest "
                      "or verdict for " +
                          logged.label());
  logged.bundle = row.entry.bundle;
  if (logged.verdict.empty() && logged.verdict_due)
    disqualify(row, Gravity::Missing,
               "the audit log lacks the verdict and digest of " + logged.label());
  if (logged.at < mark.start_s - govern::kClockSlackS ||
      logged.at > mark.start_s + kLongestPreflightS)
    disqualify(row, Gravity::Finding,
               "it is dated " + govern::utc_text(mark.start_s) + ", but the audit log says " +
                   govern::utc_text(logged.at));
  if (logged.clock_wrong) row.counts = row.date_confirmed = false;  // reported with its log
}

bool LogReconciliation::check_date(const RunMark& mark, std::optional<std::int64_t> stamped_s,
                                   TestRow& row) {
  if (!stamped_s) {
    if (!file_.tsa.empty())
      disqualify(row, Gravity::Missing, "no time stamp of the authority in `tsa` covers it");
    return false;
  }
  if (mark.start_s <= *stamped_s + govern::kClockSlackS &&
      mark.start_s >= *stamped_s - kLatestStampS)
    return true;
  disqualify(row, Gravity::Finding,
             "its date disagrees with its time stamp: it is dated " +
                 govern::utc_text(mark.start_s) + ", but was first stamped at " +
                 govern::utc_text(*stamped_s));
  return false;
}

// The signed name stays visible, because `people` is not signed.
std::string LogReconciliation::person(const std::string& signer) const {
  constexpr std::size_t kShortFingerprint = 19;
  const auto known = file_.people.find(signer);
  if (known == file_.people.end()) return signer;
  return known->second + " (" +
         (signer.starts_with("SHA256:") ? signer.substr(0, kShortFingerprint) : signer) + ")";
}

void LogReconciliation::check_testers(const std::set<std::string>& signers, TestRow& row) {
  const TestEntry& test = row.entry;
  const auto& operators = file_.services.at(test.service).operated_by;
  const auto report = [&](Gravity gravity, const std::string& what) {
    out_.add(gravity, test.service, test.bundle + what);
  };
  std::string insider;
  for (const std::string& claimed : test.tested_by)
    for (const std::string& one : operators)
      if (share_a_person(claimed, one)) insider = claimed;
  for (const std::string& signer : signers) {
    const std::string full = file_.people.contains(signer) ? file_.people.at(signer) : signer;
    // `people` can say which Ana "ana" is, but not that she is somebody else.
    const bool resolved = full != signer && is_short_for(signer, full);
    const auto is_signer = [&](const std::string& name) {
      return share_a_person(full, name) || share_a_person(signer, name) ||
             (!resolved && is_short_for(signer, name));
    };
    row.signed_testers.insert(person(signer));
    const auto may_be_signer = [&](const std::string& name) {
      return is_signer(name) || is_short_for(name, signer) || is_short_for(name, full);
    };
    if (std::ranges::any_of(operators, may_be_signer)) insider = person(signer);
    if (!test.tested_by.empty() && std::ranges::none_of(test.tested_by, is_signer))
      report(Gravity::Finding, " was signed by " + person(signer) + ", but `tested_by` says " +
                                   joined(test.tested_by, ", ") +
                                   ": correct it, or connect the two names under `people`");
  }
  if (!insider.empty())
    report(Gravity::Finding,
           " was tested by " + insider + ", who operates the service: have another person test it");
  if (row.testers().empty())
    report(Gravity::Missing, " has no known tester: add `tested_by`, or its key under `people`");
}

void LogReconciliation::report_missing(const LoggedRun& run) {
  const std::string what = "missing run: the audit log has " + run.label() + ": " + run.outcome();
  if (is_accounted_for(run))
    out_.limits.push_back(run.label() + " has no verdict. The reason given: " + run.explanation);
  else if (run.aborted)
    out_.add(Gravity::Missing, "", what + ". Give the reason under `explained` of `governance`");
  else
    out_.add(run.verdict == "fail" ? Gravity::Finding : Gravity::Missing, "",
             what + ". Bundle " + run.folder + " and list it under `tests`");
}

// Attempts are runs of the same file, by its content or its name.
void LogReconciliation::report_repeats() {
  std::vector<const LoggedRun*> unresolved;
  for (const LoggedRun& run : out_.logged_runs) {
    const auto test = std::ranges::find(out_.tests, run.bundle,
                                        [](const TestRow& row) { return row.entry.bundle; });
    if (test == out_.tests.end() || test->verdict != judge::VerdictKind::Pass) {
      if (run.verdict != "pass") unresolved.push_back(&run);
      continue;
    }
    const auto is_attempt = [&](const LoggedRun* other) {
      return other->experiment == run.experiment || other->name == run.name;
    };
    std::size_t hidden = 0, undecided = 0;
    for (const LoggedRun* attempt : unresolved) {
      if (!is_attempt(attempt)) continue;
      test->earlier_attempts.push_back("entry " + std::to_string(attempt->entry) + ": " +
                                       attempt->outcome());
      if (!is_accounted_for(*attempt)) ++hidden;
      if (attempt->verdict != "fail") ++undecided;
    }
    std::erase_if(unresolved, is_attempt);
    if (hidden > 0)
      out_.add(Gravity::Finding, test->entry.service,
               run.bundle + " was repeated until it passed, and the programme leaves out " +
                   counted(hidden, "earlier attempt") + " of " + run.name);
    else if (undecided > 0)
      out_.limits.push_back(run.bundle + " passed only after " + counted(undecided, "attempt") +
                            " without a result");
  }
}

void LogReconciliation::state_limits() {
  const auto limit = [this](std::ptrdiff_t count, const std::string& noun,
                            const std::string& what) {
    if (count > 0) out_.limits.push_back(counted(static_cast<std::uint64_t>(count), noun) + what);
  };
  if (file_.governance.empty())
    out_.limits.emplace_back(
        logs_of_period_.empty()
            ? "completeness was not checked: without an audit log, a missing run cannot be seen"
            : "completeness was checked only up to the last bundle: add `governance`");
  if (file_.tsa.empty())
    out_.limits.emplace_back("no trusted authority confirms the dates: add `tsa`");
  limit(std::ranges::count(out_.tests, Approval::Exempt, &TestRow::approval), "test",
        " had no approval, because the governance folder requires none for the built-in cluster");
  limit(std::ranges::count_if(
            runs_,
            [&](const LoggedRun& run) { return !file_.covers(run.at) && run.verdict == "fail"; }),
        "logged run", " failed outside this period");
  limit(std::ranges::count_if(
            runs_, [](const LoggedRun& run) { return !run.bundle.empty() && run.verdict.empty(); }),
        "run", " could not be compared with a logged verdict and digest");
}

void LogReconciliation::finish() {
  for (const LoggedRun& run : runs_) {
    if (!file_.covers(run.at) && run.bundle.empty()) continue;
    out_.logged_runs.push_back(run);
    if (run.bundle.empty()) report_missing(run);
  }
  report_repeats();
  if (file_.governance.empty() && logs_of_period_.size() > 1)
    out_.add(Gravity::Missing, "",
             "the bundles have different audit logs, and anybody can create one: name yours under "
             "`governance`");
  else if (file_.governance.empty() && !out_.logged_runs.empty())
    out_.add(Gravity::Missing, "",
             "the bundles have an audit log, but not the runs after the last of them: name its "
             "folder and fingerprint under `governance`");
  state_limits();
}

}  // namespace roulette::chaos::evidence::programme
