// How replicas reach the ordered log: proposals, barriers and entries, as the etcd engine has them.
//
// Invariant: nothing answers inside the step that asked, and every order is answered once. The log
// compares heads: a proposal is taken only from a replica that has seen the whole log; what was
// trimmed reaches nobody. Not modelled: members of etcd one by one; a leader that is lost or cut
// off is a log that answers nobody for a while.
#pragma once

#include <vector>

#include "chaos/cluster/sim/process_table.h"
#include "chaos/cluster/sim/world_part.h"

namespace roulette::chaos::cluster::sim {

class AlteredReplicas;
class Budget;
class Network;
class OrderedLog;
class Processes;
class Windows;

inline constexpr Duration kLogDeadline = milliseconds(400);  // etcd_log.h

class LogEngine : WorldPart {
 public:
  LogEngine(Ground& ground, ProcessTable& process_table, Budget& budget, Windows& windows,
            OrderedLog& log, Network& network, Processes& processes, AlteredReplicas& altered)
      : WorldPart(ground),
        process_table_(process_table),
        budget_(budget),
        windows_(windows),
        log_(log),
        network_(network),
        processes_(processes),
        altered_(altered) {}

  // ---- a replica's orders ----
  void propose(SimLedger& process, const ledger::Propose& order);
  void read_barrier(SimLedger& process, const ledger::ReadBarrier& order);
  void follow(SimLedger& process, std::uint64_t after);

  // ---- its watch, which gives it the entries ----
  void open(SimLedger& process);   // of a new incarnation, from the first entry on
  void fetch(SimLedger& process);  // the next entry, if it may have one
  void miss(SimLedger& process);   // where no member reaches it, that is noticed after a while
  void recover(SimLedger& process);
  bool lose(std::uint16_t replica, Duration down);

 private:
  void append(const std::vector<wire::Command>& commands);
  void note_due_snapshot();
  void restore(SimLedger& process);

  ProcessTable& process_table_;
  Budget& budget_;
  Windows& windows_;
  OrderedLog& log_;
  Network& network_;
  Processes& processes_;
  AlteredReplicas& altered_;
};

}  // namespace roulette::chaos::cluster::sim
