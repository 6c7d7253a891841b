// What the judge needs from the node besides its blocks: when each payment arrived, what each
// transaction spent, and which outputs are the wallet's own.
//
// Invariant: it lists every transaction of the blocks except coinbases, also where the node does
// not answer. It judges nothing.
#pragma once

#include <vector>

#include "chaos/workload/payments/payment_plan.h"
#include "chaos/workload/payments/sightings.h"

namespace roulette::chaos::workload::payments {

struct AskedFacts {
  NodeFacts facts;
  Status complete;  // why inputs or owners are missing
};

[[nodiscard]] AskedFacts ask_node_facts(const PayoutPlan& plan, const std::vector<Order>& orders,
                                        const RecordedChain& chain, const Sightings& sightings);

}  // namespace roulette::chaos::workload::payments
