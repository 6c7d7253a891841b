// The steps of an observation as places for faults, and how far each is from an effect.
//
// An effect is an irreversible call, or the last call before the service accepts the operation,
// where it makes its promise. Invariant: the rows of the places differ from each other.
#pragma once

#include <vector>

#include "chaos/explore/explored_kind.h"

namespace roulette::chaos::explore {

// They point into `observation`.
[[nodiscard]] std::vector<FaultPlace> places_of(const OperationShape& shape,
                                                const Observation& observation);
// Of the places that are an effect: none, one or two.
[[nodiscard]] std::vector<const FaultPlace*> first_and_last_effect(
    const std::vector<FaultPlace>& places);

// Whether the sender gets a pause there.
[[nodiscard]] inline bool is_paused_at(const FaultPlace& place) {
  return is_wait(*place.step) && !place.background && !place.step->spared.pause;
}

// Its rules hit `target` at this place. A named part may be another instance than the step's.
[[nodiscard]] Situation situation_at(const FaultPlace& place, const CellTarget& target);

}  // namespace roulette::chaos::explore
