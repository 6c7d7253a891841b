// How many processes of a role may be down, weak or gone at once, so that the rest can go on.
//
// Invariant: what it allows leaves a quorum of signers, a coordinator and a majority of replicas,
// unless the run is over the budget; what would be lost for good is bounded even then. It reads the
// process table and changes nothing.
#pragma once

#include "chaos/cluster/sim/process_table.h"
#include "chaos/cluster/sim/world_part.h"

namespace roulette::chaos::cluster::sim {

class Budget : WorldPart {
 public:
  Budget(Ground& ground, const ProcessTable& process_table)
      : WorldPart(ground), process_table_(process_table) {}

  [[nodiscard]] bool may_inject(const SimProcess& process) const;
  [[nodiscard]] bool may_retire(Role role) const;
  [[nodiscard]] bool may_lose_journal(const SimSigner& signer) const;
  // How many more replicas may be altered or leave for good. Checkpoints promise nothing without a
  // majority that is here and right: the honest rest would stop, or nobody would.
  [[nodiscard]] std::size_t spare_replicas() const;

 private:
  [[nodiscard]] bool allows_another(Role role) const;

  const ProcessTable& process_table_;
};

}  // namespace roulette::chaos::cluster::sim
