// See audit_logs.h.
#include "chaos/evidence/programme/audit_logs.h"

#include <algorithm>
#include <limits>
#include <map>

#include "chaos/evidence/govern/acts.h"
#include "common/base/json_text.h"

namespace roulette::chaos::evidence::programme {
namespace {

// The longest copy of one log, or of one branch of a forked log.
class LogReview {
 public:
  LogReview(const AuditLogs::Copy& copy, const std::vector<AuditLogs::Folder>& folders,
            const ProgrammeFile& file, Programme& out)
      : source_(copy.source), log_(govern::read_log(copy.text)), file_(file), out_(out) {
    for (const AuditLogs::Folder& folder : folders) {
      if (folder.entry.fingerprint != log_.fingerprint()) continue;
      if (longest_ == nullptr || folder.entries > longest_->entries) longest_ = &folder;
      explained_.insert(folder.entry.explained.begin(), folder.entry.explained.end());
      for (const govern::LogStamp& stamp : folder.stamps.valid)
        if (stamp.entry <= log_.entries.size() && entry(stamp.entry).hash == stamp.hash)
          stamps_.emplace(stamp.entry, stamp);
    }
  }

  [[nodiscard]] bool has_folder() const { return longest_ != nullptr; }
  [[nodiscard]] Day created() const { return day_of(entry(1).at); }

  void add_runs(std::vector<LoggedRun>& runs) const {
    for (const auto& [number, facts] : log_.state.runs()) {
      LoggedRun run = logged(number, facts);
      run.logs_verdict = entry(number).facts.contains(govern::kLogsVerdict);
      run.verdict_due = has_folder() && run.logs_verdict;
      const bool known = std::ranges::any_of(runs, [&](const LoggedRun& other) {
        return other.entry == run.entry && other.log == run.log && other.ended == run.ended;
      });
      if (!known) runs.push_back(std::move(run));
    }
  }

  void check() {
    for (const LogRow& other : out_.logs)
      if (other.fingerprint == log_.fingerprint())
        out_.add(Gravity::Finding, "",
                 "the audit log was forked: " + other.source + " and " + source_ +
                     " continue it differently, so entries were removed from one of them");
    out_.logs.push_back(
        {log_.fingerprint(), source_, log_.entries.size(), to_hex(log_.entries.back().hash), ""});
    if (!has_folder()) return;
    if (longest_->entries < log_.entries.size())
      report(Gravity::Finding, "the audit log was cut short: it ends at entry " +
                                   std::to_string(longest_->entries) + ", but " + source_ +
                                   " has entry " + std::to_string(log_.entries.size()));
    check_checkpoint();
    check_plans();
    for (const auto& [number, stamp] : stamps_) {
      const std::string defect = govern::clock_defect(entry(number), stamp);
      if (!defect.empty() && (file_.covers(stamp.at) || file_.covers(entry(number).at)))
        report(Gravity::Finding, defect);
    }
  }

 private:
  [[nodiscard]] const govern::AuditEntry& entry(std::uint64_t number) const {
    return log_.entries.at(number - 1);
  }

  void report(Gravity gravity, const std::string& what) {
    out_.add(gravity, "", longest_->entry.folder + ": " + what);
  }

  [[nodiscard]] LoggedRun logged(std::uint64_t number,
                                 const govern::GovernedRunFacts& facts) const {
    LoggedRun run;
    run.log = log_.fingerprint();
    run.trusted = file_.governance.empty() ||
                  std::ranges::count(file_.governance, run.log, &GovernanceEntry::fingerprint) > 0;
    run.entry = number;
    run.at = facts.at;
    run.name = string_member(entry(number).facts, "name");
    run.experiment = string_member(entry(number).facts, "experiment");
    run.who = facts.who;
    run.approvers = facts.approvers;
    if (explained_.contains(number)) run.explanation = explained_.at(number);
    run.aborted = facts.ended_entry == 0;
    if (run.aborted) return run;
    const govern::AuditEntry& ended = entry(facts.ended_entry);
    run.ended = to_hex(ended.hash);
    run.folder = string_member(ended.facts, "folder");
    run.aborted = !string_member(ended.facts, "interruption").empty();
    if (facts.judged_entry != 0) {
      run.verdict = string_member(entry(facts.judged_entry).facts, "verdict");
      run.journal = string_member(entry(facts.judged_entry).facts, "journal");
      run.aborted = run.verdict == govern::kNoVerdict;
    }
    const auto stamp = stamps_.lower_bound(std::max(facts.ended_entry, facts.judged_entry));
    if (stamp == stamps_.end()) return run;
    run.stamped_s = stamp->second.at;
    run.clock_wrong = stamp->first == facts.judged_entry &&
                      !govern::clock_defect(entry(stamp->first), stamp->second).empty();
    return run;
  }

  // An operator can cut off the end of the log, but cannot sign a checkpoint after the cut.
  void check_checkpoint() {
    const bool is_final = out_.as_of >= file_.to && out_.today > file_.to;
    const Day needed = is_final ? file_.to + 1 : std::min(out_.as_of, file_.to + 1);
    bool reached = false;
    for (const govern::AuditEntry& one : log_.entries) {
      if (one.act != govern::acts::kCheckpoint) continue;
      if (!file_.tsa.empty() && !stamps_.contains(one.number)) continue;
      out_.logs.back().checkpoint = govern::utc_text(one.at) + " by " + one.who;
      reached = day_of(one.at) >= needed;
    }
    if (reached) return;
    report(Gravity::Missing,
           std::string("the audit log has no ") + (file_.tsa.empty() ? "" : "time-stamped ") +
               "checkpoint on or after " + day_text(needed) +
               ", so runs may be missing at its end: have an approver or auditor run `roulette "
               "govern checkpoint`");
  }

  // Its approval is all that remains of a run that was cut off the log.
  void check_plans() {
    for (const auto& [number, plan] : log_.state.plans()) {
      const Day from = day_of(plan.facts.at("from").get<std::int64_t>());
      const Day until = day_of(plan.facts.at("until").get<std::int64_t>());
      if (plan.run != 0 || !plan.was_approved || until < file_.from ||
          from > std::min(file_.to, out_.as_of))
        continue;
      const std::string what = "entry " + std::to_string(number) + " is an approved plan for " +
                               string_member(plan.facts, "name") + " without a run";
      if (explained_.contains(number))
        out_.limits.push_back(what + ". The reason given: " + explained_.at(number));
      else
        report(Gravity::Missing, what + ": run it, or give the reason under `explained`");
    }
  }

  std::string source_;
  govern::Reading log_;
  const ProgrammeFile& file_;
  Programme& out_;
  const AuditLogs::Folder* longest_ = nullptr;
  std::map<std::uint64_t, std::string> explained_;
  std::map<std::uint64_t, govern::LogStamp> stamps_;
};

}  // namespace

void AuditLogs::add_copy(const std::string& source, std::string text) {
  for (const Copy& copy : copies_)
    if (copy.text.starts_with(text)) return;
  std::erase_if(copies_, [&](const Copy& copy) { return text.starts_with(copy.text); });
  copies_.push_back({source, std::move(text)});
}

void AuditLogs::add_folder(const std::filesystem::path& base, const GovernanceEntry& entry,
                           const std::string& authority) {
  const auto finding = [&](const std::string& what) {
    unreadable_.push_back({Gravity::Finding, "", entry.folder + "/" + what});
  };
  const auto text = govern::log_text(base / entry.folder);
  if (!text) return unreadable_.push_back({Gravity::Missing, "", text.error().message});
  const govern::Reading log = govern::read_log(*text);
  if (!log.findings.empty()) return finding(log.findings.front());
  if (log.fingerprint() != entry.fingerprint)
    return finding(govern::kLogFile + (" is not the audit log " + entry.fingerprint));
  folders_.push_back(
      {entry, log.entries.size(), govern::read_log_stamps(base / entry.folder, log, authority)});
  std::ranges::for_each(folders_.back().stamps.findings, finding);
  add_copy(entry.folder, text->substr(0, text->size() - log.torn_bytes));
}

std::vector<LoggedRun> AuditLogs::review(const ProgrammeFile& file, Programme& out) const {
  for (const Concern& concern : unreadable_) out.add(concern.gravity, "", concern.what);
  std::vector<LoggedRun> runs;
  Day created_on = std::numeric_limits<Day>::max();
  for (const Copy& copy : copies_) {
    LogReview log(copy, folders_, file, out);
    log.check();
    log.add_runs(runs);
    if (log.has_folder()) created_on = std::min(created_on, log.created());
  }
  if (!folders_.empty() && created_on > file.from)
    out.add(Gravity::Missing, "",
            "the audit log begins on " + day_text(created_on) +
                ", so earlier runs cannot be seen: list the earlier governance folder too, or "
                "start the period on that day");
  std::ranges::stable_sort(runs, {}, &LoggedRun::at);
  return runs;
}

std::string LoggedRun::label() const {
  return "entry " + std::to_string(entry) + " (" + name + ", " + day_text(day_of(at)) + ", by " +
         who + ")";
}

std::string LoggedRun::outcome() const {
  if (ended.empty()) return "never ended";
  return verdict.empty() ? "no verdict logged" : verdict;
}

}  // namespace roulette::chaos::evidence::programme
