// A plan that covers an exploration: any number of runs, within a footprint
// (chaos/experiment/footprint.h) and a budget of time, which is the plan's `duration_s`.
//
// Invariant: a run that uses such a plan states its own footprint in its entry, so every reader of
// the log can compare the two. These functions accept any JSON, and do not throw.
#pragma once

#include <cstdint>
#include <string>

#include "common/json/json.h"

namespace roulette::chaos::evidence::govern {

inline constexpr char kExplore[] = "explore";      // of a plan's facts: the bounds of its runs
inline constexpr char kFootprint[] = "footprint";  // of the facts of a run that uses such a plan
inline constexpr std::uint32_t kMostExploredMinutes = 10'080;  // a week

// Whether the facts of a plan with `explore` have the form that the functions below need.
[[nodiscard]] bool is_valid_exploration(const json& plan);

// Whether the plan is an exploration of the file from which this run was derived.
[[nodiscard]] bool explores_file_of(const json& plan, const json& run);

// Why the valid plan does not allow this run, as the rest of a sentence that begins "plan 4";
// empty if it does.
[[nodiscard]] std::string exploration_defect(const json& plan, const json& run,
                                             std::uint64_t remaining_s);

// The kinds of fault, their durations and the load of a valid plan, as sentences.
[[nodiscard]] std::string exploration_bounds(const json& plan);

}  // namespace roulette::chaos::evidence::govern
