// Finds the passes of one point that every operation had, and a trigger that selects each.
//
// Invariant: an anchor comes before the pass in every operation, and only operations pass it.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "chaos/explore/observe/traffic.h"

namespace roulette::chaos::explore {

// The same pass in several operations.
struct Selection {
  std::vector<std::size_t> passes;  // at most one for each operation
  std::string after;                // the anchor; empty: the operation's start
  std::uint32_t occurrence = 1;
  std::uint32_t last_occurrence = 1;  // of the point after the last system call of its message
};

// `operations`: the periods of those that are compared.
[[nodiscard]] std::vector<Selection> select_passes(
    const Recording& recording, const std::map<std::string, PointTraffic>& traffic,
    const std::string& point, const std::vector<std::size_t>& operations);

// The median time from the start of their operations.
[[nodiscard]] std::int64_t typical_us(const Recording& recording,
                                      const std::vector<std::size_t>& passes);

}  // namespace roulette::chaos::explore
