// What an exploration knows about signing: the quorum, and the probes of its members.
#pragma once

#include "chaos/explore/workload_cells.h"

namespace roulette::chaos::workload::signing {

// Of a file with `system.signing`.
[[nodiscard]] explore::WorkloadCells signing_cells(const experiment::Experiment& explored);

}  // namespace roulette::chaos::workload::signing
