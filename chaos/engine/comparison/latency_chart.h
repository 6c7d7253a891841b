// The latency of each variant over time, with every fault marked by its victim.
//
// Invariant: all charts have the same scales. A chart's size does not grow with the load, and where
// it shows one of several requests, that is the slowest.
#pragma once

#include <string>

#include "chaos/engine/comparison/comparison.h"

namespace roulette::chaos::engine {

// HTML, with the first run of each variant; empty if no run has a sample.
[[nodiscard]] std::string latency_charts(const Comparison& comparison);

}  // namespace roulette::chaos::engine
