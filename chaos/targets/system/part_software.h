// What a part runs: its files and images, and the version that its plan states or probes.
//
// Invariant: nothing here blocks the loop. A failure becomes an item with a `problem`.
#pragma once

#include <future>
#include <string>

#include "chaos/targets/system/part.h"

namespace roulette::chaos::targets {

// What its keeper finds, and its version.
[[nodiscard]] PendingSoftware software_of(const Part& part);

// ---- for keepers ----
[[nodiscard]] std::future<Software> known_software(Software items);
// Asks the agent of the part's host. The answer arrives on the link's loop.
[[nodiscard]] std::future<Software> remote_software(agent::Link& link, const std::string& part);

}  // namespace roulette::chaos::targets
