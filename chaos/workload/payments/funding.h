// `chain.fund`: mines coins for a service that has none.
//
// Invariant: the caller has checked that the node is on regtest. Who has coins gets none.
#pragma once

#include "chaos/workload/payments/payment_plan.h"

namespace roulette::chaos::workload::payments {

// Returns whether it has mined. Blocks.
[[nodiscard]] Result<bool> fund_service(const ChainPlan& chain);

}  // namespace roulette::chaos::workload::payments
