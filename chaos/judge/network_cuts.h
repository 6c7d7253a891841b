// Which processes or parts a network fault made unreachable, for the checks of continuity.
//
// Invariant: a cut has two sides, and only one of them is excused. It is the side of the victims,
// unless the system can work only without the other one.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "chaos/judge/run_records.h"

namespace roulette::chaos::judge {

using NameSet = std::set<std::string>;

struct NetworkCut {
  Interval time;  // from its injection until it was healed
  NameSet unreachable;
};

// `works_without`: whether the system should work while these are down and all others are up.
[[nodiscard]] std::vector<NetworkCut> network_cuts(
    const RunRecords& records, const std::function<bool(const NameSet&)>& works_without);

}  // namespace roulette::chaos::judge
