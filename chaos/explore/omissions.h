// What the plan of an exploration leaves out.
//
// Invariant: what the file chose to leave out is stated. What the observation could not see, and a
// pass would need, becomes a cell that cannot be held.
#pragma once

#include <vector>

#include "chaos/explore/plan.h"

namespace roulette::chaos::explore {

void note_omissions(const PlanContext& context, const std::vector<FaultPlace>& places,
                    CellPlan& plan);

}  // namespace roulette::chaos::explore
