// Replicas' orders to the log's store: snapshots and trims.
//
// Invariant: the store carries out a request even if its sender dies before the response.
// ordered_log.h decides what it keeps and what it refuses.
#pragma once

#include <functional>

#include "chaos/cluster/sim/process_table.h"
#include "chaos/cluster/sim/world_part.h"

namespace roulette::chaos::cluster::sim {

class Network;
class OrderedLog;
class Processes;
class Windows;
class Witness;

class StoreOrders : WorldPart {
 public:
  StoreOrders(Ground& ground, Windows& windows, OrderedLog& log, Network& network,
              Processes& processes, Witness& witness)
      : WorldPart(ground),
        windows_(windows),
        log_(log),
        network_(network),
        processes_(processes),
        witness_(witness) {}

  void compute(SimLedger& process, const ledger::Compute& order);
  void store_chunk(SimLedger& process, const ledger::StoreChunk& order);
  void store_manifest(SimLedger& process, const ledger::StoreManifest& order);
  void read_snapshot(SimLedger& process, const ledger::ReadSnapshot& order);
  void trim(SimLedger& process, const ledger::TrimLog& order);
  void store_page(SimLedger& process, const ledger::StorePage& order);
  void read_page(SimLedger& process, const ledger::ReadPage& order);

 private:
  void store(SimLedger& process, std::uint64_t order, std::function<bool()> action);

  Windows& windows_;
  OrderedLog& log_;
  Network& network_;
  Processes& processes_;
  Witness& witness_;
};

}  // namespace roulette::chaos::cluster::sim
