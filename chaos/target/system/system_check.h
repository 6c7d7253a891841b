// What would stop a run on a user's system from starting, for `--dry-run` and `preflight`.
//
// Invariant: it makes the checks of the real start, with the same functions, as far as they can be
// made without starting or signalling anything. It executes no command of the experiment file.
#pragma once

#include "chaos/experiment/system_plan.h"
#include "chaos/target/subject.h"

namespace roulette::system {

// Each part, tap and the chain as they are found now, a line each. Preflight where something is
// missing, after all lines.
[[nodiscard]] Status describe_system(const chaos::SystemPlan& plan, const chaos::Subject::Say& say);

}  // namespace roulette::system
