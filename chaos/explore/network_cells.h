// Where an exploration cuts the network or removes a pod.
//
// Invariant: a cut begins at a message if the observation saw one, so that traffic is there to
// prove it. There are few of them, because each lasts as long as a lease.
#pragma once

#include <string>
#include <vector>

#include "chaos/explore/explored_kind.h"

namespace roulette::chaos::explore {

// Whether or not the scope allows a kind there. Adds what is left out to `not_planned`.
[[nodiscard]] std::vector<Situation> network_situations(const PlanContext& context,
                                                        const std::vector<FaultPlace>& places,
                                                        std::vector<std::string>& not_planned);

// Whether the kind can cut off a part, and not only a tap.
[[nodiscard]] bool cuts_parts(const PlanContext& context, const ExploredKind& kind);

}  // namespace roulette::chaos::explore
