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

void ReplicaHost::start(SimLedger& process) {
  ledger::LedgerConfig config;
  config.id = LedgerId(process.name.index);
  config.replicas = options_.shape.ledgers;
  config.boot = process.boot;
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
  process.machine.emplace(std::move(config));
  process.ready = false;
  process.signature_waits = 0;
  process.read_intact.clear();
  process.read_damaged = false;
  engine_.open(process);
  altered_.forget(process);
  std::optional<ledger::LoadedTables> tables;
  if (!process.tables.empty()) {
    const SimLedger::Row& last = process.tables.back();
    tables = ledger::LoadedTables{last.index, last.digest, {}, last.index};
    for (const SimLedger::Row& row : process.tables) tables->earlier[row.index] = row.digest;
    tables->earlier.erase(tables->index);
  }
  if (!processes_.at_place(process, "restore", "log_opened", [] {}))
    return probes_.hit(Probe::KillInRestore);
  processes_.step(process, ledger::Event{ledger::Started{tables}});
  if (!process.up) return;
  engine_.miss(process);
  engine_.fetch(process);
}

void ReplicaHost::execute(SimLedger& process, ledger::Effect& effect) {
  struct Visit {
    ReplicaHost& host;
    SimLedger& process;
    bool at_place(const char* what, const char* subject, const std::function<void()>& act) const {
      return host.processes_.at_place(process, what, subject, act);
    }
    void operator()(const ledger::Propose& order) const {
      if (process.machine && process.machine->gauges().signature_waits > process.signature_waits) {
        process.signature_waits = process.machine->gauges().signature_waits;
        host.probes_.hit(Probe::WaitedForSignature);
      }
      at_place("append", "command_batch", [&] { host.engine_.propose(process, order); });
    }
    void operator()(const ledger::ReadBarrier& order) const {
      at_place("read", "barrier", [&] { host.engine_.read_barrier(process, order); });
    }
    void operator()(ledger::Send& order) const {
      at_place("send", wire::message_name(order.message), [&] {
        if (const auto* applied = std::get_if<wire::LedgerApplied>(&order.message))
          host.witness_.note_outcome(applied->outcome);
        host.network_.send(process, order.connection, std::move(order.message));
      });
    }
    void operator()(const ledger::WriteTables& order) const {
      at_place("write", "tables", [&] { host.write_tables(process, order); });
    }
    void operator()(const ledger::Compute& order) const { host.store_.compute(process, order); }
    void operator()(const ledger::StoreChunk& order) const {
      at_place("append", "snapshot_chunk", [&] { host.store_.store_chunk(process, order); });
    }
    void operator()(const ledger::StoreManifest& order) const {
      at_place("append", "snapshot_manifest", [&] { host.store_.store_manifest(process, order); });
    }
    void operator()(const ledger::ReadSnapshot& order) const {
      at_place("read", "snapshot", [&] { host.store_.read_snapshot(process, order); });
    }
    void operator()(const ledger::TrimLog& order) const {
      at_place("append", "trim", [&] { host.store_.trim(process, order); });
    }
    void operator()(const ledger::StorePage& order) const {
      at_place("append", "archive_page", [&] { host.store_.store_page(process, order); });
    }
    void operator()(const ledger::ReadPage& order) const {
      at_place("read", "archive_page", [&] { host.store_.read_page(process, order); });
    }
    void operator()(const ledger::FollowLog& order) const {
      host.engine_.follow(process, order.after);
    }
    void operator()(const ledger::RestoreTables& order) const {
      at_place("restore", "snapshot_loaded", [&] { host.restore_tables(process, order); });
    }
    void operator()(const ledger::ReadinessChanged& order) const {
      host.readiness_changed(process, order);
    }
    void operator()(const ledger::Stop& order) const {
      host.altered_.stopped(process, order.reason);
    }
    void operator()(const ledger::Drained&) const { host.processes_.drained(process); }
  };
  std::visit(Visit{*this, process}, effect);
}

void ReplicaHost::resumed(SimLedger& process) {
  engine_.fetch(process);
}

void ReplicaHost::died(SimLedger& process) {
  altered_.forget(process);
  log_.expect_nothing();
}

void ReplicaHost::readiness_changed(SimLedger& process, const ledger::ReadinessChanged& order) {
  process.ready = order.ready;
  if (!order.ready) log_.expect_nothing();
  if (process.altered != SimLedger::Altered::No && process.machine->lacks_usable_snapshot())
    altered_.stopped(process, order.reason);  // its tables contradict every snapshot
}

// ---- tables ----

void ReplicaHost::write_tables(SimLedger& process, const ledger::WriteTables& order) {
  if (windows_.find(FaultKind::FullDisk, process.name) != nullptr) {
    ++counts_.failed_commits;
    return processes_.die(process, milliseconds(50));
  }
  witness_.wrote(order);
  if (order.digest == Hash32{}) return;
  if (!process.tables.empty() && process.tables.back().index >= order.index) return;  // replayed
  if (process.altered == SimLedger::Altered::Memory && !process.clean_tables)
    process.clean_tables = process.tables.size();
  process.tables.push_back({order.index, order.digest});
}

void ReplicaHost::restore_tables(SimLedger& process, const ledger::RestoreTables& order) {
  ++counts_.snapshots_loaded;
  probes_.hit(Probe::LoadedBehindTrim);
  auto damage = log_.damage_of(order.index);
  if (process.read_intact.contains(order.index)) damage.reset();  // it came later (seed 9346)
  if (damage && damage != SnapshotDamage::AnotherState) {
    incidents_.push_back(process.name.text() + " loaded a damaged snapshot");
  } else if (damage) {
    process.read_damaged = true;  // it finds out when it comes to what the log says of it
  } else if (std::exchange(process.read_damaged, false)) {
    probes_.hit(Probe::DamagedSnapshotRefused);
  }
  if (wiped_together_.erase(process.name.index) > 0 && wiped_together_.empty()) {
    probes_.hit(Probe::AllWipedFromSnapshot);
  }
  trace_.note(agenda_.now(), process.name, "loaded", "snapshot", order.index);
  const auto same = [&order](const SimLedger::Row& row) {
    return row.index == order.index && row.digest == order.digest;
  };
  if (!order.over && std::any_of(process.tables.begin(), process.tables.end(), same)) {
    return altered_.forget(process);  // its memory is the snapshot's; its tables are as they were
  }
  process.tables = {{order.index, order.digest}};
  if (process.clean_tables)
    process.clean_tables = process.tables.size();  // nothing altered is left
  altered_.forget(process);
}

bool ReplicaHost::wipe_all(Duration down) {
  if (!options_.over_budget) return false;
  for (SimLedger& process : process_table_.ledgers) {
    if (process.up) processes_.die(process, down + microseconds(prng_.between(0, 20'000)));
    process.tables.clear();
    altered_.forget(process);  // what was wrong was on its disk
    if (!process.retired) wiped_together_.insert(process.name.index);
  }
  ++counts_.disk_faults;
  return true;
}

}  // namespace roulette::chaos::cluster::sim
