// Asks a user's system which of its parts is the leader.
//
// Invariant: the answer is the name of a part or an error, never a guess. Blocks.
#pragma once

#include <string>

#include "chaos/experiment/system_plan.h"
#include "common/base/result.h"
#include "common/base/time.h"

namespace roulette::chaos::targets {

// Shorter than a tap's lease, because a message may be held meanwhile.
inline constexpr Duration kLeaderTimeout = milliseconds(1500);

// Of a plan with `leader`.
[[nodiscard]] Result<std::string> find_leader(const experiment::SystemPlan& plan);

}  // namespace roulette::chaos::targets
