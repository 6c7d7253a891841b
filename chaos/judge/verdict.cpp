// The weighing: see verdict.h.
#include "chaos/judge/verdict.h"

#include <algorithm>
#include <set>

#include "chaos/judge/checkers.h"
#include "chaos/judge/cluster/lost_shares.h"
#include "chaos/judge/cluster/restores.h"
#include "chaos/judge/cluster/told.h"
#include "chaos/judge/coverage.h"
#include "chaos/judge/judged_run.h"
#include "chaos/judge/latency.h"
#include "chaos/judge/timelines.h"
#include "chaos/judge/whole_records.h"
#include "chaos/judge/wording.h"

namespace roulette::check {
namespace {

void run_checkers(const History& history, Verdict& verdict) {
  for (const NamedChecker& named : all_checkers()) {
    InvariantResult result = named.check(history);
    // A pass is what is claimed to the outside: not even a checker's own slip may claim it over
    // nothing.
    if (result.status == InvariantStatus::Pass && result.checked == 0)
      result.status = InvariantStatus::Inconclusive;
    verdict.invariants.push_back(std::move(result));
  }
}

// Any violation fails the run, required or not; what is required must pass besides.
void weigh_invariants(const History& history, const Verdict& verdict, Reasons& reasons) {
  std::vector<std::string> required = history.experiment.require;
  if (required.empty()) {
    for (const NamedChecker& named : all_checkers()) required.emplace_back(named.id);
  }
  if (history.experiment.expect == chaos::Expectation::Refusal)
    required.emplace_back("safe-refusal");
  if (history.experiment.expect == chaos::Expectation::Duplicate)
    required.emplace_back("no-duplicate-payment");
  std::set<std::string> known;
  for (const InvariantResult& result : verdict.invariants) {
    known.insert(result.id);
    if (result.status == InvariantStatus::Fail) {
      reasons.fail.push_back(result.findings.front());
      continue;
    }
    const bool wanted = std::find(required.begin(), required.end(), result.id) != required.end();
    if (!wanted || result.status == InvariantStatus::Pass) continue;
    Finding open = result.status == InvariantStatus::NotExercised
                       ? Finding("required-not-exercised")
                       : Finding("required-inconclusive");
    open.invariant = result.id;
    open.causes = result.notes;
    reasons.inconclusive.push_back(std::move(open));
  }
  for (const std::string& id : required) {
    if (!known.contains(id)) reasons.inconclusive.push_back({"required-unknown", {{"id", id}}});
  }
}

std::string counted(std::uint64_t count, const std::string& what) {
  return std::to_string(count) + " " + what + (count == 1 ? "" : "s");
}

const InvariantResult& result_of(const Verdict& verdict, std::string_view id) {
  const auto found = std::find_if(verdict.invariants.begin(), verdict.invariants.end(),
                                  [&](const InvariantResult& r) { return r.id == id; });
  ROULETTE_ASSERT(found != verdict.invariants.end());
  return *found;
}

// Each payment that was accepted, and how often the chain pays it.
struct Accepted {
  std::uint64_t payments = 0, unpaid = 0, twice = 0;
};

Accepted accepted_in(const History& history) {
  std::set<std::string> accepted;
  for (const Operation& op : history.operations) {
    if (!op.conflict() && op.answered && op.ok() && op.state != "rejected") accepted.insert(op.key);
  }
  Accepted out{accepted.size(), 0, 0};
  const auto payments = payments_by_key(history);
  for (const std::string& key : accepted) out.unpaid += payments.contains(key) ? 0 : 1;
  for (const auto& [key, found] : payments) out.twice += found.size() > 1 ? 1 : 0;
  return out;
}

std::string told_of_losses(const Verdict& verdict, const Accepted& accepted) {
  const std::string unpaid = std::to_string(accepted.unpaid);
  switch (result_of(verdict, "no-lost-withdrawal").status) {
    case InvariantStatus::Pass:
      return accepted.unpaid == 0 ? "none lost"
                                  : unpaid + " unpaid, as the quorum was lost for good on purpose";
    case InvariantStatus::Fail:
      return accepted.unpaid == 0 ? "SOME LOST" : unpaid + " LOST";
    default:
      return "not shown that none was lost";
  }
}

std::string told_of_duplicates(const Verdict& verdict, const Accepted& accepted,
                               chaos::Expectation expected) {
  switch (result_of(verdict, "no-duplicate-payment").status) {
    case InvariantStatus::Pass:
      return expected == chaos::Expectation::Duplicate
                 ? "some orders paid twice, as expected of clients without keys"
                 : "none paid twice";
    case InvariantStatus::Fail:
      return accepted.twice == 0 ? "SOME PAID TWICE OR WRONGLY"
                                 : std::to_string(accepted.twice) + " PAID TWICE";
    default:
      return "not shown that none was paid twice";
  }
}

// What people ask first. A kill counts with its proof only, a payment when it was accepted.
std::string headline_of(const History& history, const Verdict& verdict) {
  std::uint64_t kills = 0;
  for (const FaultRecord& fault : history.faults) {
    const bool proven = fault.fired && !proof_defect(fault) && !untold_moment(history, fault);
    const bool kill = fault.signal == "SIGKILL" || fault.signal == "power-loss";
    kills += proven && kill ? 1 : 0;
  }
  const std::uint64_t others = verdict.faults_proven - std::min(kills, verdict.faults_proven);
  const Accepted accepted = accepted_in(history);
  std::string out = counted(kills, "kill");
  if (others > 0) out += " and " + counted(others, "other fault");
  out += ", " + counted(accepted.payments, "payment");
  if (accepted.payments == 0) return out;
  return out + ": " + told_of_losses(verdict, accepted) + ", " +
         told_of_duplicates(verdict, accepted, history.experiment.expect) +
         told_of_restores(history) + told_of_lost_shares(history);
}

// A cluster's kill points report only when they are armed, so those observed are those that were
// hit.
Coverage cluster_coverage(const History& history, const Verdict& verdict) {
  Coverage out;
  out.points_tested = verdict.faults_by_point;
  std::optional<std::int64_t> last_fault_us;
  std::set<std::uint64_t> hits;  // a fault with several victims has one
  for (const FaultRecord& fault : history.faults) {
    if (fault.has_hit && hits.insert(fault.fault_id).second) ++out.points_observed[fault.point];
    if (fault.fired) last_fault_us = std::max(last_fault_us.value_or(0), fault.sent_us);
  }
  const std::optional<std::int64_t> end_us = phases_of(history.events).settle;
  if (last_fault_us && end_us)
    out.watched_ms = std::max<std::int64_t>(0, *end_us - *last_fault_us) / 1000;
  out.chain.block_interval_ms = history.experiment.cluster.block_interval_ms;
  out.chain.confirmations = history.settle_depth();
  if (verdict.faults_proven == 0) out.limits.push_back({"no-fault-tested"});
  for (const InvariantResult& result : verdict.invariants) {
    if (result.status == InvariantStatus::NotExercised)
      out.limits.push_back({"invariant-untested", {{"id", result.id}}});
  }
  return out;
}

}  // namespace

const char* status_name(InvariantStatus status) {
  switch (status) {
    case InvariantStatus::Pass:
      return "pass";
    case InvariantStatus::Fail:
      return "fail";
    case InvariantStatus::Inconclusive:
      return "inconclusive";
    case InvariantStatus::NotExercised:
      return "not-exercised";
  }
  return "inconclusive";
}

const char* verdict_name(VerdictKind verdict) {
  switch (verdict) {
    case VerdictKind::Pass:
      return "pass";
    case VerdictKind::Fail:
      return "fail";
    case VerdictKind::Inconclusive:
      return "inconclusive";
  }
  return "inconclusive";
}

int verdict_exit_code(VerdictKind verdict) {
  switch (verdict) {
    case VerdictKind::Pass:
      return 0;
    case VerdictKind::Fail:
      return 1;
    case VerdictKind::Inconclusive:
      return 2;
  }
  return 2;
}

bool is_worse(VerdictKind verdict, VerdictKind than) {
  return verdict != than && (verdict == VerdictKind::Fail || than == VerdictKind::Pass);
}

void conclude(Verdict& verdict, Reasons reasons) {
  verdict.verdict = !reasons.fail.empty()           ? VerdictKind::Fail
                    : !reasons.inconclusive.empty() ? VerdictKind::Inconclusive
                                                    : VerdictKind::Pass;
  verdict.reasons.clear();
  for (const Finding& found : reasons.fail)
    verdict.reasons.push_back((found.invariant.empty() ? "" : found.invariant + ": ") +
                              text_of(found));
  for (const Finding& doubt : reasons.inconclusive) verdict.reasons.push_back(text_of(doubt));
  verdict.findings = std::move(reasons);
}

Result<JudgedRun> judge_records(const std::string& run_dir, const chaos::Experiment& experiment,
                                const RunFacts& facts) {
  Result<History> loaded = load_history(run_dir, experiment);
  if (!loaded) return loaded.error();
  JudgedRun judged{{}, std::move(loaded).value()};
  Verdict& verdict = judged.verdict;
  History& history = judged.history;
  history.interrupted = facts.interrupted;
  history.rules = verdict.rules = facts.rules;
  history.recorded_under = facts.recorded_under;
  verdict.seed = experiment.seed;
  verdict.memory_mb = facts.memory_mb;
  Reasons reasons;
  run_checkers(history, verdict);
  weigh_invariants(history, verdict, reasons);
  weigh_coverage(history, facts, verdict, reasons);
  weigh_restores(history, reasons);
  weigh_lost_shares(history, reasons);
  if (reasons.fail.empty() && reasons.inconclusive.empty())
    weigh_wholeness(run_dir, history, facts, reasons);
  measure(history, verdict);
  verdict.headline = headline_of(history, verdict);
  verdict.coverage = cluster_coverage(history, verdict);
  conclude(verdict, std::move(reasons));
  return judged;
}

Result<Verdict> judge(const std::string& run_dir, const chaos::Experiment& experiment,
                      const RunFacts& facts) {
  Result<JudgedRun> judged = judge_records(run_dir, experiment, facts);
  if (!judged) return judged.error();
  return std::move(judged->verdict);
}

std::vector<std::string> not_applicable(const Verdict& verdict) {
  std::vector<std::string> out;
  for (const InvariantResult& result : verdict.invariants) {
    const bool required =
        std::ranges::any_of(verdict.findings.inconclusive,
                            [&](const Finding& doubt) { return doubt.invariant == result.id; });
    if (result.status == InvariantStatus::NotExercised && !required)
      out.push_back(result.id + (result.note.empty() ? "" : " (" + result.note + ")"));
  }
  return out;
}

}  // namespace roulette::check
