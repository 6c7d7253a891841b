// The list of checkers for a user's own signer: see signing_records.h and signing_rules.h.
#include <algorithm>
#include <map>
#include <memory>
#include <string_view>
#include <utility>

#include "chaos/judge/client_proof.h"
#include "chaos/judge/involved_parts.h"
#include "chaos/judge/own_system.h"
#include "chaos/workload/signing/judge/signing_rules.h"
#include "common/base/strings.h"

namespace roulette::chaos::workload::signing {
namespace {

void parts_return(SigningJudgement& judged, judge::Findings& findings) {
  const SigningHistory& history = judged.history;
  const auto signed_from = [&](std::int64_t t_us) { return history.next_signature_us(t_us); };
  const auto on_late = [&](const judge::Absence& absence, const judge::Finding& late) {
    const judge::Interval away{absence.gone_us, absence.back_us.value_or(history.end_us)};
    judged.violated(findings, {late, absence.part, "not back in time", {}, away});
  };
  judge::check_returns(history, history.end_us, signed_from, on_late, findings);
  judge::note_return_objectives(history, judged.out.verdict);
}

struct Rule {
  const char* id;
  void (*check)(SigningJudgement&, judge::Findings&);
  const char* harm;  // what a violation means, for the summary
  void (*find_earliest)(const SigningHistory&, judge::InvariantResult&) = nullptr;
};
// member-rejoins precedes quorum-continuity, which needs to know who did not rejoin.
constexpr Rule kRules[] = {
    {"signature-valid", signature_valid, "reported success without a valid signature"},
    {"nonce-unique", nonce_unique, "used a nonce twice, which can reveal its key",
     find_earliest_nonce_reuse},
    {"threshold-enforced", threshold_enforced, "signed with fewer members than its threshold"},
    {"member-rejoins", member_rejoins, "could not sign with a member that had returned"},
    {"quorum-continuity", quorum_continuity, "stopped signing although a quorum was up"},
    {"one-signature-per-slot", one_signature_per_slot, "signed two digests for one slot",
     find_earliest_slot_reuse},
    {"parts-return", parts_return, "had a part that was not back in time"}};

// Those that must pass. Any other may go unexercised, but a doubt about it still prevents a pass.
std::vector<std::string> required_invariants(const experiment::Experiment& experiment) {
  std::vector<std::string> out = judge::required_of_quorum(experiment);
  out.insert(out.begin(), "signature-valid");
  if (signing_plan(*experiment.system).conflicting_slots)
    out.emplace_back("one-signature-per-slot");
  return out;
}

void apply_rules(SigningJudgement& judged, std::span<const Rule> rules) {
  const SigningHistory& history = judged.history;
  judge::Verdict& verdict = judged.out.verdict;
  std::vector<std::string> harms;
  for (const Rule& rule : rules) {
    judge::Findings findings(history, rule.id);
    rule.check(judged, findings);
    judge::InvariantResult& result = verdict.invariants.emplace_back(findings.result());
    if (rule.find_earliest != nullptr) rule.find_earliest(history, result);
    if (result.status == judge::InvariantStatus::Fail) harms.emplace_back(rule.harm);
  }
  if (harms.empty()) return;
  verdict.harm += (verdict.harm.empty() ? "The signer " : "; the signer ") + joined(harms, "; it ");
}

// A part that came back after the last fresh digest may have broken the group unseen.
void check_returns_watched(const SigningJudgement& judged) {
  constexpr char kClaim[] = "last-return-watched";
  const SigningHistory& history = judged.history;
  const std::vector<judge::Interval> able = able_to_sign(history.plan().quorum, judged.timeline);
  for (const judge::FaultRecord& fault : history.faults) {
    if (!takes_part_down(fault) || !fault.ready_us) continue;
    if (history.next_signature_us(*fault.ready_us)) {
      judged.out.state(judge::Claim::shown(kClaim, 1));
      continue;
    }
    const judge::Finding unwatched("return-not-watched",
                                   {{"part", fault.victim}, {"fault", fault.fault_id}});
    // The run asks for as long as a signature is possible.
    if (!able.empty() && able.back().to > *fault.ready_us)
      return judged.out.state(judge::Claim::open(kClaim, unwatched));
    return judged.waive(kClaim, "workload.duration_s", unwatched);
  }
}

// A line that is missing or damaged could have said anything, so nothing is concluded.
void leave_open(const SigningHistory& history, const judge::Source& damaged,
                judge::Assessment& out) {
  for (const Rule& rule : kRules) {
    judge::Findings findings(history, rule.id);
    findings.inconclusive(damaged.first_defect());
    out.verdict.invariants.push_back(findings.result());
  }
  out.outcome = "the records are incomplete";
}

void check_signing(const SigningHistory& history, judge::Assessment& out) {
  judge::Verdict& verdict = out.verdict;
  verdict.coverage.points_observed = judge::observed_points(history);
  const auto damaged = std::ranges::find(history.sources, false, &judge::Source::complete);
  if (damaged != history.sources.end()) return leave_open(history, *damaged, out);
  SigningJudgement judged{history, out, quorum_timeline(history), signing_outages(history)};
  count_digests(judged);
  apply_rules(judged, kRules);
  check_removed_members(judged);
  note_sessions(judged);
  check_signature_form(judged);
  check_jobs(judged);
  note_back_pressure(judged);
  check_service_recovers(judged);
  report_unproven_returns(judged);
  const auto signed_from = [&](std::int64_t t_us) { return history.next_signature_us(t_us); };
  judge::doubt_untested_faults(history, signed_from, out);
  check_latency_objective(judged);
  check_load(judged);
  check_returns_watched(judged);
  measure_signing(judged);
  verdict.stories = signing_timelines(judged);
  out.watched_until_us = history.end_us;
}

}  // namespace

void SigningJudgement::violated(judge::Findings& findings, SigningViolation incident) {
  findings.violation(incident.finding);
  const auto same = [&](const SigningViolation& one) {
    return one.finding.code == incident.finding.code;
  };
  constexpr std::ptrdiff_t kTimelinesPerCode = 3;
  if (std::ranges::count_if(incidents, same) < kTimelinesPerCode)
    incidents.push_back(std::move(incident));
}

void apply_quorum_rules(SigningJudgement& judged) {
  const auto* first = std::ranges::find(kRules, &threshold_enforced, &Rule::check);
  const auto* last = std::ranges::find(kRules, &quorum_continuity, &Rule::check);
  apply_rules(judged, {first, last + 1});
}

judge::CheckerList signing_checkers(const experiment::Experiment& experiment) {
  const auto history = std::make_shared<SigningHistory>();
  history->experiment = experiment;
  judge::CheckerList list = judge::own_system_list(
      history, {[history](const std::string& run_dir) { read_signing_run(run_dir, *history); },
                [history](judge::Assessment& out) { check_signing(*history, out); },
                [history](judge::Details& details) { describe_signing(*history, details); }});
  judge::prove_client_faults(list, history->requests);
  judge::involve_parts_by(list, history->requests);
  list.required = required_invariants(experiment);
  list.floor_code = "floor-signed";
  list.labels = signing_labels(*experiment.system);
  return list;
}

}  // namespace roulette::chaos::workload::signing
