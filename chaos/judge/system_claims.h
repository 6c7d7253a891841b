// The claims that every run on a user's own system can make, whatever its workload.
#pragma once

#include "chaos/experiment/registry.h"

namespace roulette::chaos::judge {

// Waived if the run's series has forgotten its oldest runs.
inline constexpr char kEarlierRunsClaim[] = "all-earlier-runs-compared";
// Waived if a part has ended although no fault hit it.
inline constexpr char kPlannedExitsClaim[] = "only-planned-exits";

void register_system_claims(experiment::Registry& registry);

}  // namespace roulette::chaos::judge
