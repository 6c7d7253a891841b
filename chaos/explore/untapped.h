// The connections of containers that pass no tap, and so get no cell.
//
// Invariant: each that any run has seen prevents a pass, unless `explore.untapped` lists it. That
// key makes a waiver, and so does a tap that could be bypassed unseen. The planner and `verify`
// read the same.
#pragma once

#include <string>
#include <vector>

#include "chaos/explore/plan.h"

namespace roulette::chaos::explore {

// A cell that cannot be held for each such connection of this run.
[[nodiscard]] std::vector<Cell> untapped_gaps(const experiment::Experiment& explored,
                                              const experiment::ExploreScope& scope,
                                              const std::string& run_dir);

// For "Not covered": a sentence for each tap with `listen` beside a container or a pod. No run can
// tell a direct connection to its server from the tap's own.
[[nodiscard]] std::vector<std::string> unwatched_servers(const experiment::Experiment& explored);

// Adds `all-connections-tapped` to `waivers`, which stays sorted, if the scope lists any connection
// or a tap that operations may bypass, or if a server is not watched.
void waive_untapped(const experiment::Experiment& explored, const experiment::ExploreScope& scope,
                    std::vector<std::string>& waivers);

}  // namespace roulette::chaos::explore
