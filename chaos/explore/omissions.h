// What the plan of an exploration leaves out.
//
// Invariant: what the file chose to leave out is stated. What the observation could not see, and a
// pass would need, becomes a cell that cannot be held.
#pragma once

#include "chaos/experiment/system_plan.h"
#include "chaos/explore/plan.h"

namespace roulette::chaos::explore {

void note_omissions(const experiment::SystemPlan& system, const experiment::ExploreScope& scope,
                    const Observation& observation, Plan& plan);

}  // namespace roulette::chaos::explore
