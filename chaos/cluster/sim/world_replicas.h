// The host of ledger replicas: their starts and effects, and their tables.
//
// Invariant: tables hold digests by index, ascending, and outlive the process; a start gives the
// machine what they hold and the log from its first entry, or a snapshot where that was trimmed.
#pragma once

#include <set>

#include "chaos/cluster/sim/process_table.h"
#include "chaos/cluster/sim/world_part.h"

namespace roulette::chaos::cluster::sim {

class AlteredReplicas;
class LogEngine;
class Network;
class OrderedLog;
class Processes;
class StoreOrders;
class Windows;
class Witness;

class ReplicaHost : WorldPart {
 public:
  ReplicaHost(Ground& ground, ProcessTable& process_table, const Windows& windows, OrderedLog& log,
              LogEngine& engine, StoreOrders& store, Network& network, Processes& processes,
              AlteredReplicas& altered, Witness& witness)
      : WorldPart(ground),
        process_table_(process_table),
        windows_(windows),
        log_(log),
        engine_(engine),
        store_(store),
        network_(network),
        processes_(processes),
        altered_(altered),
        witness_(witness) {}

  // ---- for world_processes.h ----
  void start(SimLedger& process);
  void execute(SimLedger& process, ledger::Effect& effect);
  void resumed(SimLedger& process);
  void died(SimLedger& process);

  bool wipe_all(Duration down);  // all folders at once: what the log's store holds has to do

 private:
  void write_tables(SimLedger& process, const ledger::WriteTables& order);
  void restore_tables(SimLedger& process, const ledger::RestoreTables& order);
  void readiness_changed(SimLedger& process, const ledger::ReadinessChanged& order);

  ProcessTable& process_table_;
  const Windows& windows_;
  OrderedLog& log_;
  LogEngine& engine_;
  StoreOrders& store_;
  Network& network_;
  Processes& processes_;
  AlteredReplicas& altered_;
  Witness& witness_;
  std::set<std::uint16_t> wiped_together_;  // and not started from a snapshot yet
};

}  // namespace roulette::chaos::cluster::sim
