// Taking the notes, and handing them over: see world_witness.h.
#include "chaos/cluster/sim/world_witness.h"

#include "chaos/cluster/sim/lying_signers.h"
#include "common/wire/limits.h"
#include "coordinator/core/limits.h"
#include "ledger/core/limits.h"
#include "signer/core/limits.h"

namespace roulette::chaos::cluster::sim {

// ---- coordinators ----

void Witness::reconnected(const SimProcess& process, const SimProcess& peer) {
  if (process.name.role != Role::Coordinator || peer.name.role != Role::Signer) return;
  noted_.notes.push_back({CoordinatorId(process.name.index), process.incarnation,
                          SignerGone{SignerId(peer.name.index)}});
}

void Witness::heard(const SimCoordinator& process, ProcessName from, const wire::Message& message) {
  const CoordinatorIncarnation incarnation{process.name.index, process.incarnation};
  const auto note = [&](auto what) {
    noted_.notes.push_back({CoordinatorId(process.name.index), process.incarnation, what});
  };
  const auto signatures = [&](const wire::WithdrawalView& view) {
    if (!view.signed_tx.empty() && signatures_heard_.insert({incarnation, view.id}).second)
      note(SignaturesHeard{view.id});
  };
  if (const auto* status = std::get_if<wire::SignerStatus>(&message)) {
    const auto [known, first] = boots_heard_.try_emplace({incarnation, from.index}, status->epoch);
    if (!first && known->second != status->epoch) note(SignerReborn{SignerId(from.index)});
    known->second = status->epoch;
    if (status->key_unavailable) probes_.hit(Probe::KeyAwayTold);
  } else if (const auto* applied = std::get_if<wire::LedgerApplied>(&message)) {
    if (applied->view) signatures(*applied->view);
  } else if (const auto* answer = std::get_if<wire::LedgerAnswer>(&message)) {
    if (answer->view) signatures(*answer->view);
  } else if (const auto* feed = std::get_if<wire::LedgerFeed>(&message)) {
    for (const wire::WithdrawalView& view : feed->changed) signatures(view);
  }
}

void Witness::recorded(const SimCoordinator& process, const coordinator::Fact& fact) {
  const CoordinatorIncarnation incarnation{process.name.index, process.incarnation};
  noted_.notes.push_back(
      {CoordinatorId(process.name.index), process.incarnation, fact, process.share_epoch});
  if (const auto* given_up = std::get_if<coordinator::SigningGivenUp>(&fact))
    refused(Role::Coordinator, "given-up", given_up->why);
  if (const auto* blamed = std::get_if<coordinator::Blamed>(&fact)) {
    refused(Role::Coordinator, "blamed", blamed->why);
    if (byzantine_.lied(blamed->signer))
      probes_.hit(Probe::BadSignerBlamed);
    else
      incidents_.push_back("an honest signer was blamed: " + blamed->why);
  } else if (const auto* aggregated = std::get_if<coordinator::Aggregated>(&fact)) {
    const auto first = aggregated_by_.emplace(aggregated->txid, process.name).first->second;
    if (first != process.name) probes_.hit(Probe::TwoAggregateOneTemplate);
  } else if (std::holds_alternative<coordinator::TookOver>(fact)) {
    probes_.hit(Probe::TakeoverOfSigning);
  } else if (const auto* quorum = std::get_if<coordinator::QuorumChanged>(&fact)) {
    const bool quorate = quorum->known >= options_.shape.threshold;
    if (std::exchange(quorate_[incarnation], quorate) && !quorate) probes_.hit(Probe::QuorumLost);
  } else if (const auto* opened = std::get_if<coordinator::SessionOpened>(&fact)) {
    most_sessions_ = std::max(most_sessions_, ++sessions_[{incarnation, opened->withdrawal_id}]);
  } else if (const auto* share = std::get_if<coordinator::ShareReceived>(&fact)) {
    share_received(*share);
  } else if (const auto* ended = std::get_if<coordinator::SessionCancelled>(&fact)) {
    if (ended->why == "member-lost") probes_.hit(Probe::MemberLostInRound);
    if (ended->why == "timeout") probes_.hit(Probe::RoundTimedOut);
    if (ended->why == "signature") probes_.hit(Probe::WrongSignatureUnblamed);
  }
}

void Witness::share_received(const coordinator::ShareReceived& share) {
  if (byzantine_.lied(share.signer)) return;  // its word proves nothing
  ShareSeen seen{share, false};
  const SimSigner& signer = process_table_.signers[share.signer.value()];
  for (const auto* records : {&signer.durable, &signer.taken, &signer.superseded}) {
    for (const signer::Record& record : *records) {
      const auto* signing = std::get_if<signer::SigningRecord>(&record.body);
      if (signing != nullptr && signing->own_nonces == share.nonces) {
        seen.durable_on_arrival = true;
      }
    }
  }
  noted_.shares.push_back(std::move(seen));
}

// ---- signers and replicas ----

void Witness::became_durable(const SimSigner& process, const signer::Record& record) {
  if (const auto* signing = std::get_if<signer::SigningRecord>(&record.body))
    noted_.sessions_signed.push_back(
        {SignerId(process.name.index), signing->session_digest, process.share_epoch});
}

void Witness::recorded(const SimSigner& process, const signer::Fact& fact) {
  noted_.signer_notes.push_back({SignerId(process.name.index), process.incarnation, fact});
  const auto* failed = std::get_if<signer::CheckFailed>(&fact);
  if (failed == nullptr || failed->seed_ids.empty()) return;
  probes_.hit(Probe::CheatErasedSeeds);
  if (!byzantine_.any())
    incidents_.push_back("a check failed among honest signers: " + std::string(failed->check));
}

void Witness::wrote(const ledger::WriteTables& order) {
  for (const wire::Outcome& outcome : order.outcomes) note_outcome(outcome);
  for (std::size_t i = 0; i < order.commands.size(); ++i) {
    if (std::holds_alternative<wire::Recall>(order.commands[i].body) &&
        order.outcomes[i].kind == wire::OutcomeKind::Applied)
      probes_.hit(Probe::ArchivePageBack);
  }
  for (const wire::WithdrawalView& view : order.changed) {
    Progress& progress = progress_[view.id];
    if (view.planned && !progress.planned) progress.planned = agenda_.now();
    if (view.planned) noted_.templates[view.id].insert(view.planned->txid);
    if (!view.signed_tx.empty() && !progress.signed_at) progress.signed_at = agenda_.now();
  }
}

void Witness::note_outcome(const wire::Outcome& outcome) {
  if (outcome.kind == wire::OutcomeKind::Applied || outcome.kind == wire::OutcomeKind::Duplicate)
    return;
  refused(Role::Ledger, wire::outcome_name(outcome.kind), outcome.detail);
}

// ---- anybody ----

void Witness::refused(Role by, std::string reason, std::string detail) {
  if (reason == "overloaded") probes_.hit(Probe::OverloadRefused);
  ++refusals_[{by, std::move(reason), std::move(detail)}];
}

void Witness::stopped_unfinished(const SimProcess& process, const char* how) {
  noted_.unfinished_stops.push_back(process.name.text() + " drained " + how);
}

// Per bounded thing the first excess, or else the largest value.
void Witness::watch_limit(const char* name, std::size_t value, std::size_t bound) {
  for (Limit& limit : noted_.limits) {
    if (limit.name != name) continue;
    if (limit.value > limit.bound || (value <= bound && value <= limit.value)) return;
    limit.value = value;
    limit.bound = bound;
    return;
  }
  noted_.limits.push_back({name, value, bound});
}

void Witness::watch_limits(std::size_t withdrawals) {
  const std::size_t roast =
      process_table_.signers.size() - options_.shape.threshold + 1;  // by ROAST
  for (const SimSigner& process : process_table_.signers) {
    if (!process.machine) continue;
    const signer::Gauges gauges = process.machine->gauges();
    watch_limit("signer pool", gauges.largest_pool, limits::kNoncePoolPerConnection);
    watch_limit("pending shares", gauges.largest_pending, limits::kPendingSharesPerConnection);
    watch_limit("waiting sends", gauges.waiting_sends,
                limits::kWaitingSendsPerConnection * std::max<std::size_t>(1, gauges.connections));
    watch_limit("kept responses", gauges.kept_responses, limits::kRetryResponses);
    watch_limit("signer connections", gauges.connections, limits::kSignerConnections);
  }
  for (const SimCoordinator& process : process_table_.coordinators) {
    if (!process.machine) continue;
    const coordinator::Gauges gauges = process.machine->gauges();
    watch_limit("open requests", gauges.open_requests, limits::kMaxOpenRequests);
    watch_limit("queued requests", gauges.queued_requests, limits::kMaxAdmissionQueue);
    watch_limit("signing", gauges.signing, limits::kMaxSigningWithdrawals);
    watch_limit("sends in flight", gauges.sends_in_flight, limits::kMaxSendsInFlight);
    watch_limit("outstanding per signer", gauges.most_outstanding,
                limits::kMaxOutstandingPerSigner);
    watch_limit("open sessions", gauges.open_sessions, withdrawals * roast);
  }
  for (const SimLedger& process : process_table_.ledgers) {
    if (!process.machine) continue;
    const ledger::Gauges gauges = process.machine->gauges();
    watch_limit("queued commands", gauges.queued_commands, limits::kMaxQueuedCommands);
    watch_limit("waiting reads", gauges.waiting_reads, limits::kMaxQueuedReads);
  }
  watch_limit("sessions of one withdrawal", most_sessions_, kMaxSessions);
}

// ---- the end ----

Duration Witness::slowest_signing() const {
  Duration slowest{};
  for (const auto& [id, progress] : progress_) {
    if (!progress.planned) continue;
    slowest = std::max(slowest, progress.signed_at.value_or(agenda_.now()) - *progress.planned);
  }
  return slowest;
}

Refusals Witness::refusals() const {
  Refusals all = refusals_;
  for (const SimLedger& process : process_table_.ledgers) {
    const std::uint64_t dropped = process.machine ? process.machine->gauges().dropped : 0;
    if (dropped > 0) all[{Role::Ledger, "dropped", ""}] += dropped;
  }
  return all;
}

Records Witness::records() const {
  Records records = noted_;
  // A liar's mixture may be a session that a machine opened under the right group, which no digest
  // holds (seed 400690). That one may be signed, by signers of that group (share-epochs-apart).
  for (const CoordinatorNote& note : noted_.notes) {
    const auto* opened = note.fact<coordinator::SessionOpened>();
    if (opened == nullptr) continue;
    std::erase_if(records.forbidden_sessions,
                  [&](const auto& asked) { return asked.first == opened->session_digest; });
  }
  return records;
}

}  // namespace roulette::chaos::cluster::sim
