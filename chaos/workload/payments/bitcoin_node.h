// A Bitcoin node as the chain of a run: its RPC, its kept blocks and its controls behind one seam.
//
// Invariant: nothing but a regtest node is ever mined on or judged.
#pragma once

#include <memory>

#include "chaos/workload/payments/chain_node.h"
#include "chaos/workload/payments/payment_plan.h"

namespace roulette::chaos::workload::payments {

// Waits up to `limit` for the node. Refused where it is on another network.
[[nodiscard]] Result<std::unique_ptr<ChainNode>> open_bitcoin_node(const ChainPlan& plan,
                                                                   Duration limit);

}  // namespace roulette::chaos::workload::payments
