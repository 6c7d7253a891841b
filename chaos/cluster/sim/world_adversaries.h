// Coordinators that ask signers for what they must refuse.
//
// Invariant: a Byzantine node has only its connections, the nonces sent over them and what it saw.
// It faces the other parties' real machines, and never gets their secrets. All its requests here
// must be refused, so the judge's rules hold for the honest nodes unchanged. What only a binding
// forbids is requested of a bound signer, and what the policy forbids of any signer. A coordinator
// that is first to bind coins to a payment of its own does so only where clients sign: elsewhere
// signers cannot distinguish it from an honest one (docs/cluster/threat-model.md).
#pragma once

#include <optional>
#include <set>
#include <utility>

#include "chaos/cluster/sim/process_table.h"
#include "chaos/cluster/sim/world_part.h"
#include "common/bitcoin/transaction.h"

namespace roulette::chaos::cluster::sim {

class Eavesdropper;
class Forgers;
class Network;
class Windows;

class LyingCoordinators : WorldPart {
 public:
  LyingCoordinators(Ground& ground, ProcessTable& process_table, const Windows& windows,
                    Network& network, Eavesdropper& heard, Forgers& forgers)
      : WorldPart(ground),
        process_table_(process_table),
        windows_(windows),
        network_(network),
        heard_(heard),
        forgers_(forgers) {}

  // Before the run, where any will lie: then all that coordinators send and get is overheard.
  void listen() { listening_ = true; }
  void see_sent(ProcessName coordinator, wire::Message& message);  // a Byzantine one may alter it
  void see_received(ProcessName coordinator, ProcessName from, const wire::Message& message);
  // A signer's record is applied and not durable yet: a conflicting request meets it.
  void hurry(const SimSigner& signer, const signer::Record& record);

  void lie_during(std::uint64_t window);  // now and then, until it is over

 private:
  using Asked = std::pair<Hash32, std::size_t>;  // a session, and the signer asked
  void attack(SimCoordinator& byzantine, std::uint32_t amount);
  void attack_across_epochs(SimCoordinator& byzantine, std::uint16_t target,
                            wire::SignRequest request);
  [[nodiscard]] std::optional<bool> spoil(wire::SignRequest& request, CoordinatorLie as,
                                          std::uint16_t byzantine, std::uint16_t target);
  [[nodiscard]] std::optional<bool> mix(wire::SignRequest& request, std::uint16_t target);
  [[nodiscard]] bool twist(wire::SignRequest& request, CoordinatorLie as);
  void twist_unrequested(wire::SignRequest& request, bitcoin::Transaction& tx);
  void forge(const wire::SignRequest& request);

  ProcessTable& process_table_;
  const Windows& windows_;
  Network& network_;
  Eavesdropper& heard_;
  Forgers& forgers_;
  bool listening_ = false;
  std::set<Asked> tolerated_;  // mixtures with a nonce that was fresh
};

}  // namespace roulette::chaos::cluster::sim
