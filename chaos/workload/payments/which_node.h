// Which part of somebody's system is the Bitcoin node.
//
// Invariant: by what is meant, not by how the file spells it. A node that is missed here forgets
// blocks at its kill, which MinedChain::lost_blocks() tells.
#pragma once

#include <string>

#include "chaos/base/process/held_process.h"
#include "chaos/experiment/witness_kind.h"
#include "chaos/workload/payments/payment_plan.h"

namespace roulette::chaos::workload::payments {

// `place`: HOST:PORT, as a part's `ready` and a tap's `to` have it.
[[nodiscard]] bool is_place_of(const ChainPlan& chain, const std::string& place);
// By the name of its program, also of one that is an argument of the dynamic loader.
[[nodiscard]] bool runs_bitcoin(const ProcessFacts& process);

[[nodiscard]] experiment::WitnessKind bitcoin_witness();

}  // namespace roulette::chaos::workload::payments
