// The workload of payments by a user's own payout service. Only chaos/registry.cpp includes this.
#pragma once

#include "chaos/experiment/registry.h"
#include "chaos/workload/payments/chain_faults.h"

namespace roulette::chaos::workload::payments {

// Its faults are added apart, by register_chain_faults(), at their place among all faults.
void register_overdraw(experiment::Registry& registry);
void register_payments(experiment::Registry& registry);

}  // namespace roulette::chaos::workload::payments
