// Independent jobs on two cores.
#pragma once

#include <cstddef>
#include <functional>

namespace roulette::chaos::inline base::scratch {

// Calls job(0) to job(count - 1), starting them in that order, two at a time: each running job has
// tables in memory. Returns when none is running, and throws what a job threw.
void in_parallel(std::size_t count, const std::function<void(std::size_t)>& job);

}  // namespace roulette::chaos::inline base::scratch
