// What a part runs: its files and images, and the version that its plan states or probes.
//
// Invariant: nothing here blocks the loop. A failure becomes an item with a `problem`.
#pragma once

#include <future>
#include <string>

#include "chaos/targets/system/part.h"

namespace roulette::chaos::targets {

// What its control finds, and its version.
[[nodiscard]] PendingSoftware software_of(const Part& part);

// Blocks while its probe runs.
[[nodiscard]] Software version_of(const experiment::VersionPlan& plan);
// Preflight if the version probe among `items` has failed.
[[nodiscard]] Status check_version(const std::string& part, const Software& items);

// ---- for controls ----
[[nodiscard]] std::future<Software> known_software(Software items);

}  // namespace roulette::chaos::targets
