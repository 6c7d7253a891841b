// Replicas' effects, and what their tables hold: see world_replicas.h.
#include "chaos/cluster/sim/world_replicas.h"

#include <algorithm>

#include "chaos/cluster/sim/altered_replicas.h"
#include "chaos/cluster/sim/ordered_log.h"
#include "chaos/cluster/sim/world_log.h"
#include "chaos/cluster/sim/world_network.h"
#include "chaos/cluster/sim/world_processes.h"
#include "chaos/cluster/sim/world_store.h"
#include "chaos/cluster/sim/world_windows.h"
#include "chaos/cluster/sim/world_witness.h"

namespace roulette::chaos::cluster::sim {
namespace {

constexpr std::string_view kNoSnapshot = "no usable snapshot";

}  // namespace

void ReplicaHost::start(LedgerSeat& seat) {
  ledger::LedgerConfig config;
  config.id = LedgerId(seat.name.index);
  config.replicas = options_.shape.ledgers;
  config.boot = seat.boot;
  config.genesis = genesis_;
  config.checkpoint_interval = kCheckpointEvery;
  config.verifier = &scheme_;
  config.clients = clients_;
  config.snapshot_interval = options_.snapshot_interval;
  config.snapshot_chunk_bytes = options_.snapshot_chunk_bytes;
  // One a page, so that the last withdrawal of a story leaves the books as the first does.
  if (options_.archive_after > 0) config.archive = wire::Archive{options_.archive_after, 1};
  config.heartbeat = config.heartbeat * options_.pace;
  config.peer_silent = config.peer_silent * options_.pace;
  seat.machine.emplace(std::move(config));
  seat.ready = false;
  seat.signature_waits = 0;
  seat.read_whole.clear();
  seat.read_damaged = false;
  engine_.open(seat);
  altered_.forget(seat);
  std::optional<ledger::LoadedTables> tables;
  if (!seat.tables.empty()) {
    const LedgerSeat::Row& last = seat.tables.back();
    tables = ledger::LoadedTables{last.index, last.digest, {}, last.index};
    for (const LedgerSeat::Row& row : seat.tables) tables->earlier[row.index] = row.digest;
    tables->earlier.erase(tables->index);
  }
  if (!processes_.at_place(seat, "restore", "log_opened", [] {}))
    return probes_.hit(Probe::KillInRestore);
  processes_.step(seat, ledger::Event{ledger::Started{tables}});
  if (!seat.up) return;
  engine_.miss(seat);
  engine_.fetch(seat);
}

void ReplicaHost::execute(LedgerSeat& seat, ledger::Effect& effect) {
  struct Visit {
    ReplicaHost& host;
    LedgerSeat& seat;
    bool at_place(const char* what, const char* subject, const std::function<void()>& act) const {
      return host.processes_.at_place(seat, what, subject, act);
    }
    void operator()(const ledger::Propose& order) const {
      if (seat.machine && seat.machine->gauges().signature_waits > seat.signature_waits) {
        seat.signature_waits = seat.machine->gauges().signature_waits;
        host.probes_.hit(Probe::WaitedForSignature);
      }
      at_place("append", "command_batch", [&] { host.engine_.propose(seat, order); });
    }
    void operator()(const ledger::ReadBarrier& order) const {
      at_place("read", "barrier", [&] { host.engine_.read_barrier(seat, order); });
    }
    void operator()(ledger::Send& order) const {
      at_place("send", wire::message_name(order.message), [&] {
        if (const auto* told = std::get_if<wire::LedgerApplied>(&order.message))
          host.witness_.note_outcome(told->outcome);
        host.network_.send(seat, order.connection, std::move(order.message));
      });
    }
    void operator()(const ledger::WriteTables& order) const {
      at_place("write", "tables", [&] { host.write_tables(seat, order); });
    }
    void operator()(const ledger::Compute& order) const { host.store_.compute(seat, order); }
    void operator()(const ledger::StoreChunk& order) const {
      at_place("append", "snapshot_chunk", [&] { host.store_.store_chunk(seat, order); });
    }
    void operator()(const ledger::StoreManifest& order) const {
      at_place("append", "snapshot_manifest", [&] { host.store_.store_manifest(seat, order); });
    }
    void operator()(const ledger::ReadSnapshot& order) const {
      at_place("read", "snapshot", [&] { host.store_.read_snapshot(seat, order); });
    }
    void operator()(const ledger::TrimLog& order) const {
      at_place("append", "trim", [&] { host.store_.trim(seat, order); });
    }
    void operator()(const ledger::StorePage& order) const {
      at_place("append", "archive_page", [&] { host.store_.store_page(seat, order); });
    }
    void operator()(const ledger::ReadPage& order) const {
      at_place("read", "archive_page", [&] { host.store_.read_page(seat, order); });
    }
    void operator()(const ledger::FollowLog& order) const {
      host.engine_.follow(seat, order.after);
    }
    void operator()(const ledger::RestoreTables& order) const {
      at_place("restore", "snapshot_loaded", [&] { host.restore_tables(seat, order); });
    }
    void operator()(const ledger::ReadinessChanged& order) const {
      host.readiness_changed(seat, order);
    }
    void operator()(const ledger::Stop& order) const { host.altered_.stopped(seat, order.reason); }
    void operator()(const ledger::Drained&) const { host.processes_.drained(seat); }
  };
  std::visit(Visit{*this, seat}, effect);
}

void ReplicaHost::resumed(LedgerSeat& seat) {
  engine_.fetch(seat);
}

void ReplicaHost::died(LedgerSeat& seat) {
  altered_.forget(seat);
  log_.expect_nothing();
}

void ReplicaHost::readiness_changed(LedgerSeat& seat, const ledger::ReadinessChanged& order) {
  seat.ready = order.ready;
  if (!order.ready) log_.expect_nothing();
  if (seat.altered != LedgerSeat::Altered::No && order.reason.starts_with(kNoSnapshot))
    altered_.stopped(seat, order.reason);  // its tables contradict every snapshot
}

// ---- tables ----

void ReplicaHost::write_tables(LedgerSeat& seat, const ledger::WriteTables& order) {
  if (windows_.find(FaultKind::FullDisk, seat.name) != nullptr) {
    ++counts_.failed_commits;
    return processes_.die(seat, milliseconds(50));
  }
  witness_.wrote(order);
  if (order.digest == Hash32{}) return;
  if (!seat.tables.empty() && seat.tables.back().index >= order.index) return;  // replayed
  if (seat.altered == LedgerSeat::Altered::Memory && !seat.clean_tables)
    seat.clean_tables = seat.tables.size();
  seat.tables.push_back({order.index, order.digest});
}

void ReplicaHost::restore_tables(LedgerSeat& seat, const ledger::RestoreTables& order) {
  ++counts_.snapshots_loaded;
  probes_.hit(Probe::LoadedBehindTrim);
  auto damage = log_.damage_of(order.index);
  if (seat.read_whole.contains(order.index)) damage.reset();  // it came later (seed 9346)
  if (damage && damage != SnapshotDamage::AnotherState) {
    incidents_.push_back(seat.name.text() + " loaded a damaged snapshot");
  } else if (damage) {
    seat.read_damaged = true;  // it finds out when it comes to what the log says of it
  } else if (std::exchange(seat.read_damaged, false)) {
    probes_.hit(Probe::DamagedSnapshotRefused);
  }
  if (wiped_together_.erase(seat.name.index) > 0 && wiped_together_.empty()) {
    probes_.hit(Probe::AllWipedFromSnapshot);
  }
  trace_.note(agenda_.now(), seat.name, "loaded", "snapshot", order.index);
  const auto same = [&order](const LedgerSeat::Row& row) {
    return row.index == order.index && row.digest == order.digest;
  };
  if (!order.over && std::any_of(seat.tables.begin(), seat.tables.end(), same)) {
    return altered_.forget(seat);  // its memory is the snapshot's; its tables are as they were
  }
  seat.tables = {{order.index, order.digest}};
  if (seat.clean_tables) seat.clean_tables = seat.tables.size();  // nothing altered is left
  altered_.forget(seat);
}

bool ReplicaHost::wipe_all(Duration down) {
  if (!options_.over_budget) return false;
  for (LedgerSeat& seat : seats_.ledgers) {
    if (seat.up) processes_.die(seat, down + microseconds(prng_.between(0, 20'000)));
    seat.tables.clear();
    altered_.forget(seat);  // what was wrong was on its disk
    if (!seat.retired) wiped_together_.insert(seat.name.index);
  }
  ++counts_.disk_faults;
  return true;
}

}  // namespace roulette::chaos::cluster::sim
