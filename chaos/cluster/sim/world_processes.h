// Processes: they boot, are stepped, pause, stop and die, at numbered places if a fault says so.
//
// Invariant: effects are executed in order; each is a numbered place of its process, which can be
// killed right before or after it. Machines are stepped from the agenda only, never from inside
// another machine's effects; a closure that concerns a process checks that it is still the same
// life of it. A restart has a new boot id, what the disk had taken, and nothing else.
#pragma once

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "chaos/cluster/sim/world_budget.h"
#include "chaos/cluster/sim/world_part.h"
#include "chaos/cluster/sim/world_seats.h"

namespace roulette::chaos::cluster::sim {

class CoordinatorHost;
class Network;
class OrderedLog;
class ReplicaHost;
class SignerHost;
class Witness;

class Processes : Part {
 public:
  // What differs by role: each has start(seat), execute(seat, effect) and died(seat).
  struct Hosts {
    SignerHost& signers;
    CoordinatorHost& coordinators;
    ReplicaHost& replicas;
  };
  Processes(Ground& ground, Seats& seats, Budget& budget, OrderedLog& log, Network& network,
            Witness& witness, Hosts hosts)
      : Part(ground),
        seats_(seats),
        budget_(budget),
        log_(log),
        network_(network),
        witness_(witness),
        hosts_(hosts) {}

  // ---- for hosts and the network ----
  // Does nothing to one that is down; one that is paused takes the event when it goes on.
  template <class SeatType, class Event>
  void step(SeatType& seat, const Event& event);
  // Steps any seat with the one of these three events that its role takes, made of `fields`.
  template <class OfSigner, class OfCoordinator, class OfLedger, class... Fields>
  void step_any(Seat& seat, Fields... fields) {
    if (seat.name.role == Role::Signer)
      return step(static_cast<SignerSeat&>(seat), signer::Event{OfSigner{std::move(fields)...}});
    if (seat.name.role == Role::Ledger)
      return step(static_cast<LedgerSeat&>(seat), ledger::Event{OfLedger{std::move(fields)...}});
    step(static_cast<CoordinatorSeat&>(seat),
         coordinator::Event{OfCoordinator{std::move(fields)...}});
  }
  void when_running(Seat& seat, std::function<void()> action);
  // Executes the effect as the next numbered place. False: the process is dead now.
  bool at_place(Seat& seat, const char* effect, const char* subject,
                const std::function<void()>& execute);
  void drained(Seat& seat);

  // ---- for faults and the operator ----
  void boot_all();
  void arm(const Fault& strike);  // at a place
  void disarm();                  // no strike at a place from here on
  void boot(Seat& seat);
  void die(Seat& seat, Duration down);
  void stop(Seat& seat, Duration down);
  // These say whether the budget allowed it and somebody was there to be hit.
  bool strike(ProcessName victim, Blow blow, Duration down);
  bool retire(ProcessName victim);
  bool kill_all(const ProcessSet& group, Duration down);

  [[nodiscard]] const std::vector<std::string>& struck_at() const { return struck_at_; }

 private:
  SignerHost& host(const SignerSeat&) { return hosts_.signers; }
  CoordinatorHost& host(const CoordinatorSeat&) { return hosts_.coordinators; }
  ReplicaHost& host(const LedgerSeat&) { return hosts_.replicas; }
  signer::Effects& spare_effects(const SignerSeat&) { return signer_effects_; }
  coordinator::Effects& spare_effects(const CoordinatorSeat&) { return coordinator_effects_; }
  ledger::Effects& spare_effects(const LedgerSeat&) { return ledger_effects_; }
  template <class SeatType, class Effects>
  void run_effects(SeatType& seat, Effects& effects, std::size_t from);
  template <class SeatType>
  void set_alarm(SeatType& seat);
  [[nodiscard]] static const Fault* armed(Seat& seat, const Place& place, bool after);
  void pause(Seat& seat, Duration down);
  void resume(Seat& seat);

  Seats& seats_;
  Budget& budget_;
  OrderedLog& log_;
  Network& network_;
  Witness& witness_;
  Hosts hosts_;
  std::vector<std::string> struck_at_;
  signer::Effects signer_effects_;  // empty, with their memory
  coordinator::Effects coordinator_effects_;
  ledger::Effects ledger_effects_;
};

}  // namespace roulette::chaos::cluster::sim
