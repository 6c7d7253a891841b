// The cells of an exploration that cut the network or remove a pod.
//
// Invariant: a cut begins at a message if the observation saw one, so that traffic is there to
// prove it. There are few of them, because each lasts as long as a lease.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "chaos/experiment/explore_scope.h"
#include "chaos/explore/places.h"

namespace roulette::chaos::explore {

struct NetworkCell {
  std::string row;      // empty: any time
  std::string victims;  // a part or "sender"; empty for a tap
  nlohmann::json rule;  // its `do` is the kind
  bool at_effect = false;
  std::vector<std::string> cut_off = {};  // the parts that have to connect again, where known
};

// Of every kind, whether or not the scope allows it. Adds what is left out to `not_planned`.
[[nodiscard]] std::vector<NetworkCell> network_cells(const experiment::SystemPlan& system,
                                                     const experiment::ExploreScope& scope,
                                                     const std::vector<Place>& places,
                                                     std::vector<std::string>& not_planned);

}  // namespace roulette::chaos::explore
