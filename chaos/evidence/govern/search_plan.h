// A plan that covers a whole search for the hardest disturbance: each of its steps is an experiment
// of its own, drawn from a seed of its own.
//
// Invariant: only the steps that approvers saw run, each seed once, with no more down at once than
// the plan says. What else decides a run follows from the step's text, whose SHA-256 is there.
#pragma once

#include <cstdint>

namespace roulette::chaos::evidence::govern {

// Of the plan's facts: `[{disturbance, experiment}]`.
inline constexpr char kSearch[] = "search";
// Seeds above the plan's own; a search of twenty steps uses some ten.
inline constexpr std::uint64_t kMostSearchRuns = 100;

}  // namespace roulette::chaos::evidence::govern
