// What an exploration knows about payments: the broadcast, the node, and the faults of the chain.
#pragma once

#include "chaos/explore/workload_cells.h"

namespace roulette::chaos::workload::payments {

[[nodiscard]] explore::WorkloadCells payment_cells(const experiment::Experiment& explored);

}  // namespace roulette::chaos::workload::payments
