// Processes: they boot, are stepped, pause, stop and die, at numbered places if a fault says so.
//
// Invariant: effects are executed in order; each is a numbered place of its process, which can be
// killed right before or after it. Machines are stepped from the agenda only, never from inside
// another machine's effects; a closure that concerns a process checks that it is still the same
// incarnation. A restart has a new boot id, what the disk had taken, and nothing else.
#pragma once

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "chaos/cluster/sim/process_table.h"
#include "chaos/cluster/sim/world_budget.h"
#include "chaos/cluster/sim/world_part.h"

namespace roulette::chaos::cluster::sim {

class CoordinatorHost;
class Network;
class OrderedLog;
class ReplicaHost;
class SignerHost;
class Witness;

class Processes : WorldPart {
 public:
  // What differs by role: each has start(process), execute(process, effect) and died(process).
  struct Hosts {
    SignerHost& signers;
    CoordinatorHost& coordinators;
    ReplicaHost& replicas;
  };
  Processes(Ground& ground, ProcessTable& process_table, Budget& budget, OrderedLog& log,
            Network& network, Witness& witness, Hosts hosts)
      : WorldPart(ground),
        process_table_(process_table),
        budget_(budget),
        log_(log),
        network_(network),
        witness_(witness),
        hosts_(hosts) {}

  // ---- for hosts and the network ----
  // Does nothing to one that is down; one that is paused takes the event when it goes on.
  template <class ProcessType, class Event>
  void step(ProcessType& process, const Event& event);
  // Steps any process with the one of these three events that its role takes, made of `fields`.
  template <class OfSigner, class OfCoordinator, class OfLedger, class... Fields>
  void step_any(SimProcess& process, Fields... fields) {
    if (process.name.role == Role::Signer)
      return step(static_cast<SimSigner&>(process), signer::Event{OfSigner{std::move(fields)...}});
    if (process.name.role == Role::Ledger)
      return step(static_cast<SimLedger&>(process), ledger::Event{OfLedger{std::move(fields)...}});
    step(static_cast<SimCoordinator&>(process),
         coordinator::Event{OfCoordinator{std::move(fields)...}});
  }
  void when_running(SimProcess& process, std::function<void()> action);
  // Executes the effect as the next numbered place. False: the process is dead now.
  bool at_place(SimProcess& process, const char* effect, const char* subject,
                const std::function<void()>& execute);
  void drained(SimProcess& process);

  // ---- for faults and the operator ----
  void boot_all();
  void arm(const Fault& fault);  // at a place
  void disarm();                 // no kill at a place from here on
  void boot(SimProcess& process);
  void die(SimProcess& process, Duration down);
  void stop(SimProcess& process, Duration down);
  // These say whether the budget allowed it and somebody was there to be hit.
  bool inject(ProcessName victim, Blow action, Duration down);
  bool retire(ProcessName victim);
  bool kill_all(const ProcessSet& group, Duration down);

  [[nodiscard]] const std::vector<std::string>& injected_at() const { return injected_at_; }

 private:
  SignerHost& host(const SimSigner&) { return hosts_.signers; }
  CoordinatorHost& host(const SimCoordinator&) { return hosts_.coordinators; }
  ReplicaHost& host(const SimLedger&) { return hosts_.replicas; }
  signer::Effects& spare_effects(const SimSigner&) { return signer_effects_; }
  coordinator::Effects& spare_effects(const SimCoordinator&) { return coordinator_effects_; }
  ledger::Effects& spare_effects(const SimLedger&) { return ledger_effects_; }
  template <class ProcessType, class Effects>
  void run_effects(ProcessType& process, Effects& effects, std::size_t from);
  template <class ProcessType>
  void set_alarm(ProcessType& process);
  [[nodiscard]] static const Fault* armed(SimProcess& process, const Place& place, bool after);
  void pause(SimProcess& process, Duration down);
  void resume(SimProcess& process);

  ProcessTable& process_table_;
  Budget& budget_;
  OrderedLog& log_;
  Network& network_;
  Witness& witness_;
  Hosts hosts_;
  std::vector<std::string> injected_at_;
  signer::Effects signer_effects_;  // empty, with their memory
  coordinator::Effects coordinator_effects_;
  ledger::Effects ledger_effects_;
};

}  // namespace roulette::chaos::cluster::sim
