// The rules of a signing run (docs/audit/signer-checks.md), and what they share.
//
// Invariant: they are applied only to complete records. tools/verify_bundle.py derives each status
// again, so a change here needs the same change there, and a new version of the rules.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "chaos/judge/outages.h"
#include "chaos/workload/signing/judge/quorum_timeline.h"
#include "chaos/workload/signing/judge/signing_cause.h"
#include "chaos/workload/signing/judge/signing_records.h"
#include "chaos/workload/signing/judge/tool_time.h"

namespace roulette::chaos::workload::signing {

// A violation, with what its timeline is made of.
struct SigningViolation {
  judge::Finding finding;
  std::string subject, title;
  std::vector<std::size_t> requests;  // indexes into SigningHistory::requests
  judge::Interval faults;             // those that lasted into this time belong to it
  SigningCause cause = {};
};

struct SigningJudgement {
  const SigningHistory& history;
  judge::Assessment& out;
  std::vector<Stretch> timeline;
  std::vector<judge::ServiceOutage> outages;
  ToolTime tool_time{history, timeline};
  std::vector<SigningViolation> incidents = {};
  std::map<const judge::FaultRecord*, std::int64_t> rejoined_us =
      {};  // when its victim was needed, and signed

  void violated(judge::Findings& findings, SigningViolation incident);
  void waive(const char* claim, const char* key, judge::Finding untested) const {
    out.state(judge::Claim::waived(claim, key, std::move(untested)));
  }
  void note(const char* claim, judge::Finding figure) const {
    out.state(judge::Claim::noted(claim, std::move(figure)));
  }
};

// A declared probe, from its first signal until its last victim was ready again.
struct ProbeRun {
  std::uint64_t fault_id = 0, rule = 0;
  judge::Interval time;
};

// ---- signing_checkers.cpp ----
// `threshold-enforced`, `member-rejoins` and `quorum-continuity`.
void apply_quorum_rules(SigningJudgement& judged);

// ---- removed_members.cpp ----
// Its part of the claim `removed-members-excluded`: what their own URLs answered.
void check_removed_members(const SigningJudgement& judged);

// ---- request_states.cpp ----
// Puts each digest into exactly one state, for the verdict's counts and its headline.
void count_digests(const SigningJudgement& judged);
// A doubt if the load asked before the first fault, and got no signature until then.
[[nodiscard]] std::optional<judge::Finding> never_worked(const SigningHistory& history);

// ---- queue_rules.cpp ----
// The claim `no-lost-job`, for a file with `status`.
void check_jobs(const SigningJudgement& judged);
void note_back_pressure(const SigningJudgement& judged);

// ---- signature_rules.cpp ----
void signature_valid(SigningJudgement& judged, judge::Findings& findings);
void nonce_unique(SigningJudgement& judged, judge::Findings& findings);
// The rules compare each use with the one that was sent first; stored verdicts depend on that
// order. Of three uses, the other two may have been answered before it. These two functions correct
// `earliest` of a violated invariant by the order of the answers, and change nothing else.
void find_earliest_nonce_reuse(const SigningHistory& history, judge::InvariantResult& result);
void find_earliest_slot_reuse(const SigningHistory& history, judge::InvariantResult& result);
// From the first request until the last response.
[[nodiscard]] judge::Interval between(const SignRequest& first, const SignRequest& second);

// ---- session_rules.cpp ----
// A note on who made the signatures, if the run has sessions.
void note_sessions(const SigningJudgement& judged);
// For a file with `nonce_field`. A violation is one of `nonce-unique`.
void check_member_nonces(SigningJudgement& judged, judge::Findings& findings);

// ---- slot_rule.cpp ----
void one_signature_per_slot(SigningJudgement& judged, judge::Findings& findings);
[[nodiscard]] judge::Finding slot_signed_twice(const SigningHistory& history, std::int64_t slot,
                                               const SignRequest& first, const SignRequest& again);

// ---- earlier_runs.cpp ----
// Violations for what this run shares with an earlier one of its exploration or canary.
void check_earlier_nonces(SigningJudgement& judged, judge::Findings& findings);
void check_earlier_slots(SigningJudgement& judged, judge::Findings& findings);

// ---- form_rule.cpp ----
// The claim `signature-form`, for ECDSA.
void check_signature_form(const SigningJudgement& judged);

// ---- continuity_rule.cpp ----
// Their `first` is an index into `history.wanted`.
[[nodiscard]] std::vector<judge::ServiceOutage> signing_outages(const SigningHistory& history);
// Why an outage that is longer than the objective is not held against the signer; else nothing.
[[nodiscard]] std::optional<judge::Finding> outage_doubt(const SigningJudgement& judged,
                                                         const judge::Interval& time,
                                                         std::int64_t length_us);
void quorum_continuity(SigningJudgement& judged, judge::Findings& findings);

// ---- cut_rules.cpp ----
// A doubt if a digest was signed where the cuts had left fewer than t members.
void check_signed_with_quorum(const SigningJudgement& judged, judge::Findings& findings);
// A doubt if a cut excuses an outage although a quorum may have been reachable.
void check_cuts_are_clear(const SigningJudgement& judged, judge::Findings& findings);

// ---- probe_rules.cpp ----
[[nodiscard]] std::vector<ProbeRun> fired_probes(const judge::RunRecords& records,
                                                 const std::string& name);
// Whether the request can have reached a running signer before `until_us`. A paused member, and a
// tap in front of a dead one, accept connections too.
[[nodiscard]] bool reached_signer(const SigningJudgement& judged, const SignRequest& request,
                                  std::int64_t until_us);
// Twice the median time of a successful request.
[[nodiscard]] std::int64_t time_to_sign_us(const SigningHistory& history);
[[nodiscard]] std::vector<std::string> absent_until(const Stretch& stretch, std::int64_t t_us);
[[nodiscard]] bool any_in(const ProbeRun& probe, const std::vector<std::int64_t>& sorted_us);
// Each declared probe must have yielded evidence, at one of these times. A probe of all members has
// several steps; one that had nothing to show (`idle_us`) is accepted if another step had evidence.
void require_evidence(const std::vector<ProbeRun>& probes,
                      const std::vector<std::int64_t>& evidence_us,
                      const std::vector<std::int64_t>& idle_us,
                      const std::function<judge::Finding(const ProbeRun&)>& why,
                      judge::Findings& findings);
void member_rejoins(SigningJudgement& judged, judge::Findings& findings);
// The claim `every-return-shown`.
void report_unproven_returns(const SigningJudgement& judged);

// ---- threshold_rule.cpp ----
void threshold_enforced(SigningJudgement& judged, judge::Findings& findings);

// ---- endpoint_rule.cpp ----
// Leaves the claim `service-recovers` open.
void doubt_recovery(const SigningJudgement& judged, judge::Finding why);
// For `service-recovers`. A member whose own URL stopped signing is taken from `rejoined_us`.
void check_endpoints_recover(SigningJudgement& judged);

// ---- recovery_rule.cpp ----
// The claim `service-recovers`: the rule above, and the shares of requests that were signed.
void check_service_recovers(SigningJudgement& judged);

// ---- signing_metrics.cpp ----
// Each digest of the load from its intended start. One that was never signed counts until the end.
[[nodiscard]] std::vector<judge::Wait> signing_waits(const SigningHistory& history);
// 1 for each of them that was signed within a second, else 0.
[[nodiscard]] std::vector<judge::Sample> prompt_signatures(const std::vector<judge::Wait>& waits);
void measure_signing(const SigningJudgement& judged);
void check_latency_objective(const SigningJudgement& judged);
// Whether the load was dense and punctual enough to show an outage.
void check_load(const SigningJudgement& judged);

// ---- signing_display.cpp ----
[[nodiscard]] judge::Labels signing_labels(const experiment::SystemPlan& system);
[[nodiscard]] std::vector<judge::ViolationTimeline> signing_timelines(
    const SigningJudgement& judged);
void describe_signing(const SigningHistory& history, judge::Details& details);

}  // namespace roulette::chaos::workload::signing
