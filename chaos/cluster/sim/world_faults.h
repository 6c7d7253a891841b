// Every kind of fault, from the schedule's element to what happens in the world.
//
// Invariant: a fault that the budget forbids does not happen; what lasts is one window that ends by
// itself. A process that a window weakens counts as down for the budget.
#pragma once

#include "chaos/cluster/sim/process_table.h"
#include "chaos/cluster/sim/world_part.h"

namespace roulette::chaos::cluster::sim {

class AlteredReplicas;
class Budget;
class LogEngine;
class LyingClients;
class LyingCoordinators;
class LyingSigners;
class Network;
class SimNode;
class Operator;
class OrderedLog;
class Processes;
class ReplicaHost;
class SignerHost;
class Windows;

class Faults : WorldPart {
 public:
  struct Reach {  // whom a fault can happen to
    ProcessTable& process_table;
    Budget& budget;
    Windows& windows;
    Processes& processes;
    Network& network;
    SimNode& node;
    OrderedLog& log;
    LogEngine& engine;
    SignerHost& signers;
    ReplicaHost& replicas;
    Operator& reprovisioner;
    AlteredReplicas& altered_replicas;
    LyingSigners& lying_signers;
    LyingCoordinators& lying_coordinators;
    LyingClients& lying_clients;
  };
  Faults(Ground& ground, Reach reach) : WorldPart(ground), to_(reach) {}

  void expect(const Fault& fault);  // before the run: some kinds need something from the start
  bool inject(const Fault& fault);  // says whether it happened
  void over(const Fault& fault);    // its window has closed: undoes its effect

 private:
  bool part(const Fault& fault);
  void rejoin(const Fault& fault);
  bool weaken(const Fault& fault);
  bool take_token(const Fault& fault);
  void return_token(SimSigner& process);
  bool lose_power(SimProcess& process, Duration down);
  bool lose_disk(SimProcess& process, const Fault& fault);

  Reach to_;
};

}  // namespace roulette::chaos::cluster::sim
