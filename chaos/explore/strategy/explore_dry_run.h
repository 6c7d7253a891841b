// `explore --dry-run`: what would stop the first run of an exploration, or a later one.
//
// Invariant: it injects no fault, starts no part, and makes no folder and no copy.
#pragma once

#include "chaos/experiment/explore_scope.h"
#include "chaos/explore/strategy/explore_strategy.h"

namespace roulette::chaos::explore {

// Prints what was found, a line each. The error lists all that is wrong.
[[nodiscard]] Status explore_dry_run(const experiment::Experiment& explored,
                                     const experiment::ExploreScope& scope,
                                     const ExploreOptions& options);

}  // namespace roulette::chaos::explore
