// The steps of an observation that are worth a fault, and how far each is from an effect.
//
// An effect is an irreversible call, or the last call before the service accepts the operation,
// where it makes its promise. Invariant: the rows of the places differ from each other.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "chaos/experiment/system_plan.h"
#include "chaos/explore/observe/observation.h"

namespace roulette::chaos::explore {

struct Place {
  std::string row;             // of the grid
  const Step* step = nullptr;  // null: any time
  std::uint32_t distance = 0;  // in calls
  bool background = false;     // it has nothing to do with an operation
  bool polled = false;         // operations pass it, and so does an idle system
  bool is_effect = false;      // one of the few irreversible steps that get the most faults, first
};

[[nodiscard]] inline bool is_message(const Step& step) {
  return step.kind == StepKind::Request || step.kind == StepKind::Answer;
}

// They point into `observation`.
[[nodiscard]] std::vector<Place> places_of(const experiment::SystemPlan& system,
                                           const Observation& observation);
// Of the places that are an effect: none, one or two.
[[nodiscard]] std::vector<const Place*> first_and_last_effect(const std::vector<Place>& places);

// The `trigger` of a fault at this step.
[[nodiscard]] nlohmann::json trigger_of(const Step& step);

// Pods without an agent can only be evicted and deleted.
[[nodiscard]] bool lacks_agent(const experiment::SystemPlan& system,
                               const experiment::PartPlan& part);

// The node is not under test, so it gets fewer faults.
[[nodiscard]] bool is_the_node(const experiment::SystemPlan& system,
                               const experiment::PartPlan& part);

}  // namespace roulette::chaos::explore
