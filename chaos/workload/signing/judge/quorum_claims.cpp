// The rules about a quorum, for the operations of another workload: see
// chaos/judge/quorum_claims.h.
//
// Invariant: each operation is one digest with one request, at an endpoint that is no member's.
#include <algorithm>
#include <memory>

#include "chaos/workload/signing/judge/signing_rules.h"

namespace roulette::chaos::workload::signing {
namespace {

void copy_common_records(const judge::RunRecords& records, SigningHistory& history) {
  const experiment::SystemPlan& system = *records.experiment.system;
  const auto plan = std::make_shared<SigningPlan>();
  plan->quorum = *system.workload->quorum_plan();
  plan->objectives.outage_ms = plan->quorum.outage_ms;
  const auto as_signer = std::make_shared<experiment::SystemPlan>(system);
  as_signer->workload = plan;
  history.experiment = records.experiment;
  history.experiment.system = as_signer;
  history.folder_version = records.folder_version;
  history.interrupted = records.interrupted;
  history.sources = records.sources;
  history.faults = records.faults;
  history.intercepted = records.intercepted;
  history.part_events = records.part_events;
  history.events = records.log();
  history.replicated =
      json::parse(experiment::terms_json(system)).value("replicated", history.replicated);
  for (const experiment::TapPlan& tap : system.taps) {
    const experiment::TapEnds ends = experiment::members_at(system, tap);
    const std::string& member = ends.client.empty() ? ends.server : ends.client;
    if (system.cuts_taps && !member.empty()) history.tap_members[tap.name] = member;
  }
}

void take_operations(const std::vector<judge::QuorumOperation>& operations,
                     SigningHistory& history) {
  std::int64_t last_us = 0;
  for (const judge::QuorumOperation& one : operations) {
    SignRequest request;
    static_cast<judge::ClientRequest&>(request) = one.request;
    request.digest = history.digests.size();
    request.valid = one.succeeded;
    Digest digest;
    digest.at = request.at;
    digest.hex = request.key.str();
    digest.requests = {request.digest};
    digest.intended_us = request.intended_us;
    digest.sent_us = request.invoked_us;
    digest.until_us = request.answered_us;
    if (one.succeeded) digest.signed_by = request.digest;
    last_us = std::max(last_us, digest.until_us);
    history.digests.push_back(std::move(digest));
    history.requests.push_back(std::move(request));
  }
  for (const Digest& digest : history.digests) history.wanted.push_back(&digest);
  history.end_us = judge::phases_of(history.events).settle.value_or(last_us);
}

// The workload has its own invariant `nonce-unique`, about the signatures that it saw.
void state_member_nonces(SigningJudgement& judged) {
  constexpr char kClaim[] = "member-nonces-unique";
  judged.incidents.clear();
  judge::Findings findings(judged.history, kClaim);
  check_member_nonces(judged, findings);
  for (const SigningViolation& one : judged.incidents)
    judged.out.state(judge::Claim::violated(kClaim, one.finding));
}

}  // namespace

void state_quorum_claims(const judge::RunRecords& records,
                         const std::vector<judge::QuorumOperation>& operations,
                         judge::Assessment& out) {
  SigningHistory history;
  copy_common_records(records, history);
  take_operations(operations, history);
  read_sessions(out.run_dir, history);
  if (history.sources.size() > records.sources.size() && !history.sources.back().complete())
    return out.doubt(judge::Topic::Records, history.sources.back().first_defect());
  note_resharings(history);
  SigningJudgement judged{history, out, quorum_timeline(history), signing_outages(history)};
  std::erase_if(judged.outages, [&](const judge::ServiceOutage& outage) {
    return operations[outage.first].awaited_run;
  });
  apply_quorum_rules(judged);
  report_unproven_returns(judged);
  check_removed_members(judged);
  if (!history.plan().quorum.nonce_field.empty()) state_member_nonces(judged);
}

}  // namespace roulette::chaos::workload::signing
