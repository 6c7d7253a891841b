// How a workload's witness, such as the Bitcoin node, replied to the run's questions after faults.
#pragma once

#include <cstdint>
#include <vector>

#include "chaos/judge/time_search.h"

namespace roulette::chaos::judge {

inline constexpr std::int64_t kLeastWaitUs = 500'000;  // a shorter one may be the machine's

struct WitnessReplies {
  std::vector<Interval> answers;   // each from a question to its answer
  std::vector<Interval> silences;  // in which every question failed
};

}  // namespace roulette::chaos::judge
