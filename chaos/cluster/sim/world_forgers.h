// Coordinators that break one rule at a time: whom they tell, when, and with which nonces. What
// they say is forged_request.h's and forged_command.h's.
//
// Invariant: a Byzantine coordinator has only its connections, the nonces sent over them, what it
// saw, the ledger state and a client's stolen key. It never has the signers' secrets, and cannot
// send what the wire's codec refuses.
#pragma once

#include <optional>

#include "chaos/cluster/sim/forged_request.h"
#include "chaos/cluster/sim/process_table.h"
#include "chaos/cluster/sim/world_part.h"

namespace roulette::chaos::cluster::sim {

class Eavesdropper;
class Network;
class Windows;
class Witness;

class Forgers : WorldPart {
 public:
  Forgers(Ground& ground, const Insider& insider, const ProcessTable& process_table,
          const Windows& windows, Network& network, Witness& witness, Eavesdropper& heard)
      : WorldPart(ground),
        insider_(insider),
        process_table_(process_table),
        windows_(windows),
        network_(network),
        witness_(witness),
        heard_(heard) {}

  void deceive(SimCoordinator& byzantine, CoordinatorLie as);  // signers, or the ledger
  void flood(SimCoordinator& byzantine, CoordinatorLie as, std::uint16_t signer,
             const signer::SigningRecord& signing);
  void forge_while_signing(SimCoordinator& byzantine, CoordinatorLie as);
  void falsify_heads(ProcessName coordinator, wire::Message& message) const;

 private:
  void ask_signer(SimCoordinator& byzantine, SignerId target, wire::SignRequest request);
  [[nodiscard]] std::optional<SignerId> whom_to_ask(const SimCoordinator& byzantine,
                                                    CoordinatorLie as,
                                                    const wire::SignRequest& heard);
  void forge_command(SimCoordinator& byzantine, CoordinatorLie as);

  const Insider& insider_;
  const ProcessTable& process_table_;
  const Windows& windows_;
  Network& network_;
  Witness& witness_;
  Eavesdropper& heard_;
};

}  // namespace roulette::chaos::cluster::sim
