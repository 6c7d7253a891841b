// Gives each message and system call the one name under which it becomes a point.
//
// Invariant: a name is chosen for its form and for how often it occurs, never for its meaning. It
// is one that the same pass would have in another run.
#pragma once

#include <string>
#include <vector>

#include "chaos/experiment/tap_plan.h"
#include "chaos/explore/observe/passes.h"

namespace roulette::chaos::explore {

// Sets `point`, `counts`, `continues` and `last`. The point of a system call is its `before`.
void name_passes(std::vector<Pass>& passes, const std::vector<experiment::TapPlan>& taps);

// "wal/*" for "/data/wal/000001A7": the file's name without what may be a number or random.
[[nodiscard]] std::string file_pattern(const std::string& path);

}  // namespace roulette::chaos::explore
