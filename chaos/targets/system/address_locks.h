// Keeps two runs from using the same local addresses at the same time.
//
// Invariant: of two runs that need an address, exactly one gets it, and the other has changed
// nothing yet. A lock lasts as long as the process, so no run gets between two runs of a series.
#pragma once

#include "chaos/experiment/system_plan.h"
#include "common/base/result.h"

namespace roulette::chaos::targets {

// Those of the taps, and of the local parts that the run starts or signals. Never waits.
[[nodiscard]] Status lock_addresses(const experiment::SystemPlan& plan);

}  // namespace roulette::chaos::targets
