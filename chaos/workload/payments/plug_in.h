// The workload of payments by a user's own payout service. Only chaos/registry.cpp includes this.
#pragma once

#include "chaos/experiment/registry.h"

namespace roulette::chaos::workload::payments {

void register_payments(experiment::Registry& registry);

}  // namespace roulette::chaos::workload::payments
