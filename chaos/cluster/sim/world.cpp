// Who talks to whom, how a run begins, and what is asked of the world when a story ends.
//
// Invariant: each part has what it needs in its constructor and no more; asking at the end changes
// no process, and one that was taken for good is marked as gone, not left out.
#include "chaos/cluster/sim/world.h"

#include <algorithm>

#include "chaos/cluster/sim/altered_replicas.h"
#include "chaos/cluster/sim/eavesdropper.h"
#include "chaos/cluster/sim/lying_clients.h"
#include "chaos/cluster/sim/lying_signers.h"
#include "chaos/cluster/sim/ordered_log.h"
#include "chaos/cluster/sim/simulated_client.h"
#include "chaos/cluster/sim/world_adversaries.h"
#include "chaos/cluster/sim/world_budget.h"
#include "chaos/cluster/sim/world_coordinators.h"
#include "chaos/cluster/sim/world_faults.h"
#include "chaos/cluster/sim/world_forgers.h"
#include "chaos/cluster/sim/world_log.h"
#include "chaos/cluster/sim/world_network.h"
#include "chaos/cluster/sim/world_node.h"
#include "chaos/cluster/sim/world_operator.h"
#include "chaos/cluster/sim/world_processes.h"
#include "chaos/cluster/sim/world_replicas.h"
#include "chaos/cluster/sim/world_signers.h"
#include "chaos/cluster/sim/world_store.h"
#include "chaos/cluster/sim/world_windows.h"
#include "chaos/cluster/sim/world_witness.h"
#include "signer/core/founding.h"

namespace roulette::chaos::cluster::sim {
namespace {

Insider insider_of(const Ground& ground) {
  const WorldOptions& options = ground.options;
  return {ground.genesis.cluster_id,
          ground.scheme.facts(),
          signing_policy(ground.genesis.wallet_script),
          options.shape.signers,
          options.shape.threshold,
          options.clients_sign};
}

bool at_work(const SimProcess& seat) {
  return seat.retired || seat.at_work();
}

// Every signer holds what the books keep of its journal, or is quarantined.
// A head that became known after a signer was told is compared again within a second
// (limits::kJournalRecheck): seed 521130 ended in between.
bool stand_as_kept(const ProcessTable& seats) {
  const auto books = std::find_if(seats.ledgers.begin(), seats.ledgers.end(),
                                  [](const SimLedger& seat) { return seat.machine.has_value(); });
  if (books == seats.ledgers.end()) return false;
  const auto kept = books->machine->state().journal_heads();
  return std::all_of(kept.begin(), kept.end(), [&seats](const wire::JournalHead& head) {
    const SimSigner& seat = seats.signers.at(head.signer.value());
    const auto* founded = signer::founding_of(seat.durable);
    if (founded != nullptr && head.share_epoch <= founded->previous_epoch)
      return seat.retired || !seat.quarantined;
    return seat.retired || seat.quarantined ||
           (head.length <= seat.durable.size() && seat.durable[head.length - 1].head == head.head);
  });
}

}  // namespace

// Parts refer to each other, also to those below them: none may use another before all are made.
struct World::Parts {
  Parts(const WorldOptions& options, Plants plants) : ground(options, std::move(plants)) {}

  Ground ground;
  Insider insider = insider_of(ground);
  ProcessTable seats{ground.options};
  OrderedLog log{ground};
  Windows windows{ground, [this](const Fault& fault) { faults.over(fault); }};
  Budget budget{ground, seats};
  SimNode node{ground, windows};
  LyingSigners lying_signers{ground, windows};
  Witness witness{ground, seats, lying_signers};
  Network network{ground, seats, windows, processes, witness, lying_signers, lying_coordinators};
  Processes processes{
      ground, seats, budget, log, network, witness, {signer_host, coordinator_host, replica_host}};
  SignerHost signer_host{ground, windows, network, processes, witness, lying_coordinators};
  CoordinatorHost coordinator_host{ground, seats, windows, node, network, processes, witness};
  AlteredReplicas altered_replicas{ground, budget, processes};
  LogEngine log_engine{ground, seats, budget, windows, log, network, processes, altered_replicas};
  StoreOrders store_orders{ground, windows, log, network, processes, witness};
  ReplicaHost replica_host{ground,  seats,     windows,          log,    log_engine, store_orders,
                           network, processes, altered_replicas, witness};
  Operator reprovisioner{ground, seats, budget, processes, log};
  Eavesdropper eavesdropper{ground, seats, witness};
  Forgers forgers{ground, insider, seats, windows, network, witness, eavesdropper};
  LyingCoordinators lying_coordinators{ground, seats, windows, network, eavesdropper, forgers};
  LyingClients lying_clients{ground, insider, windows, coordinator_host};
  Faults faults{
      ground,
      {seats, budget, windows, processes, network, node, log, log_engine, signer_host, replica_host,
       reprovisioner, altered_replicas, lying_signers, lying_coordinators, lying_clients}};

  void mine_later() {
    ground.agenda.after(ground.options.block_interval, [this] {
      node.mine();
      witness.watch_limits(log.withdrawals());
      mine_later();
    });
  }
};

World::World(WorldOptions options, const std::vector<Fault>& faults, Plants plants)
    : parts_(std::make_unique<Parts>(options, std::move(plants))),
      agenda(parts_->ground.agenda),
      trace(parts_->ground.trace),
      probes(parts_->ground.probes) {
  parts_->ground.genesis.anchor_block = parts_->node.anchor();
  parts_->processes.boot_all();
  for (const Fault& fault : faults) parts_->faults.expect(fault);
  parts_->mine_later();
  const auto& books_close = parts_->ground.plants.ledger_closes;
  if (!books_close) return;
  agenda.after(*books_close, [this] {
    for (SimLedger& seat : parts_->seats.ledgers)
      parts_->processes.step(seat, ledger::Event{ledger::EndOfRunRequested{}});
  });
}

World::~World() = default;

bool World::inject(const Fault& fault) {
  return parts_->faults.inject(fault);
}

void World::disarm() {
  parts_->windows.heal();
  parts_->processes.disarm();
}

void World::let_mine(bool yes) {
  parts_->node.let_mine(yes);
}

std::optional<wire::ClientSignature> World::client_signature(
    const wire::PaymentRequest& request) const {
  if (!parts_->ground.clients) return std::nullopt;
  return sign_simulated(kClusterId, request);
}

void World::ask(std::uint16_t coordinator, coordinator::ClientRequestBody body, Duration patience,
                OnReply answered) {
  parts_->coordinator_host.ask(coordinator, std::move(body), patience, std::move(answered));
}

// ---- is it over ----

bool World::archives() const { return parts_->ground.options.archive_after > 0; }

bool World::in_archive(const WithdrawalId& id) const {
  const std::vector<SimLedger>& ledgers = parts_->seats.ledgers;
  return archives() && std::all_of(ledgers.begin(), ledgers.end(), [&](const SimLedger& seat) {
    return seat.retired || !seat.machine || seat.machine->state().archived(id).has_value();
  });
}

bool World::finished() const {
  const ProcessTable& seats = parts_->seats;
  if (!parts_->reprovisioner.at_rest() || !parts_->node.up() ||
      !std::all_of(seats.signers.begin(), seats.signers.end(), at_work) ||
      !std::all_of(seats.coordinators.begin(), seats.coordinators.end(), at_work)) {
    return false;
  }
  return std::all_of(seats.ledgers.begin(), seats.ledgers.end(), [this](const SimLedger& seat) {
    return seat.retired ||
           (seat.up && !seat.paused && seat.ready && seat.altered != SimLedger::Altered::Memory &&
            seat.delivered == parts_->log.size() && seat.machine->state().unfinished().empty() &&
            seat.machine->gauges().unstored_pages == 0);
  });
}

bool World::at_rest() const {
  const ProcessTable& seats = parts_->seats;
  const Hash32 tip = parts_->node.tip();
  // A signer that has just started has not heard yet what the ledger keeps of its journal.
  return finished() &&
         std::all_of(seats.signers.begin(), seats.signers.end(),
                     [](const SimSigner& seat) { return seat.retired || seat.checked; }) &&
         std::all_of(seats.ledgers.begin(), seats.ledgers.end(),
                     [&](const SimLedger& seat) {
                       return seat.retired || seat.machine->state().tip().hash == tip;
                     }) &&
         stand_as_kept(seats) && parts_->log.snapshots_follow();
}

// ---- what happened ----

const Counts& World::counts() const {
  return parts_->ground.counts;
}

Outcome World::finish() {
  Outcome outcome;
  outcome.records = records();
  outcome.counts = counts();
  outcome.struck_at = parts_->processes.injected_at();
  outcome.events = agenda.done();
  outcome.slowest_signing = parts_->witness.slowest_signing();
  outcome.probes = probes;
  outcome.refusals = parts_->witness.refusals();
  for (const JournalRecord& journal : outcome.records.journals) trace.fold(journal.live_digest);
  for (const LedgerRecord& ledger : outcome.records.ledgers) trace.fold(ledger.digest);
  outcome.trace_hash = trace.hash();
  outcome.trace = trace.tail();
  outcome.unseed = parts_->ground.prng.next();
  parts_->seats.each([&outcome](SimProcess& seat) {
    outcome.places[seat.name] = std::exchange(seat.places, {});
    ByteArray<8> drawn{};
    seat.entropy->fill(drawn);
    for (const std::uint8_t byte : drawn)
      outcome.unseed = (outcome.unseed ^ byte) * 0x100000001b3;  // FNV-1a
  });
  return outcome;
}

Records World::records() const {
  const Parts& parts = *parts_;
  Records records = parts.witness.records();
  records.scheme = parts.ground.scheme.facts();
  records.threshold = parts.ground.options.shape.threshold;
  records.threshold_key = parts_->ground.wallets.of(1).group->threshold_key();
  records.settle_depth = parts.ground.genesis.settle_depth;
  records.incidents = parts.ground.incidents;
  parts.lying_signers.report(records);
  parts.node.report(records);
  parts.log.report(records);
  for (const SimSigner& seat : parts.seats.signers) {
    JournalRecord journal;
    journal.gone = seat.retired;
    journal.records = seat.durable;
    journal.taken = seat.taken;
    journal.superseded = seat.superseded;
    journal.quarantined = seat.quarantined;
    if (seat.machine) journal.live_digest = seat.machine->durable_state_digest();
    journal.replayed_digest = parts.signer_host.replayed_digest(seat);
    records.journals.push_back(std::move(journal));
  }
  std::map<std::uint64_t, Hash32> replayed;
  for (const SimLedger& seat : parts.seats.ledgers) replayed[seat.delivered] = {};
  for (const SnapshotRecord& snapshot : records.snapshots) replayed[snapshot.index] = {};
  parts.log.replay(replayed);
  for (SnapshotRecord& snapshot : records.snapshots) {
    snapshot.replayed_digest = replayed.at(snapshot.index);
  }
  for (const SimLedger& seat : parts.seats.ledgers) {
    LedgerRecord record;
    record.gone = seat.retired;
    if (!seat.machine) {
      records.ledgers.push_back(record);
      continue;
    }
    const ledger::State& state = seat.machine->state();
    record.ready = seat.ready;
    record.index = seat.delivered;
    record.digest = state.digest();
    record.replayed_digest = replayed.at(seat.delivered);
    record.balances = state.balances();
    FullLedgerState books = parts.log.full_state(state);
    record.withdrawals = std::move(books.withdrawals);
    record.reservations = std::move(books.reservations);
    record.journal_heads = state.journal_heads();
    record.tip = state.tip();
    records.ledgers.push_back(std::move(record));
  }
  return records;
}

}  // namespace roulette::chaos::cluster::sim
