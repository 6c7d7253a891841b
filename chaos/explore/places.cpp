// See places.h.
#include "chaos/explore/places.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <set>

#include "chaos/explore/record/cell_labels.h"

namespace roulette::chaos::explore {
namespace {

constexpr std::uint32_t kUnknownDistance = 3;
constexpr std::uint32_t kPollDistance = 6;  // added for a point that an idle system passes too

bool begins_write(const Step& step) {
  return !is_wait(step) && !step.incidental && changes_state(step.access);
}

// In writes, to the nearest irreversible step, hand-over or promise.
std::vector<std::uint32_t> distances_of_steps(const Observation& observation) {
  std::vector<std::uint32_t> writes;  // how many have begun at each step
  std::set<std::uint32_t> dangers;
  std::optional<std::uint32_t> promise;
  std::uint32_t count = 0;
  for (const Step& step : observation.steps) {
    const bool counts = begins_write(step);
    writes.push_back(count += counts ? 1 : 0);
    if (step.irreversible || step.hand_over) dangers.insert(count);
    if (counts && !step.client && step.at_ms <= observation.accepted_ms) promise = count;
  }
  if (promise) dangers.insert(*promise);
  for (std::uint32_t& write : writes) {
    const auto next = dangers.lower_bound(write);
    std::uint32_t nearest = dangers.empty() ? 1 : UINT32_MAX;
    if (next != dangers.end()) nearest = *next - write;
    if (next != dangers.begin()) nearest = std::min(nearest, write - *std::prev(next));
    write = nearest;
  }
  return writes;
}

// Rows are numbered among all steps, so that a row keeps its name whatever is spared.
std::vector<FaultPlace> unmarked_places(const Observation& observation) {
  std::vector<FaultPlace> out;
  const std::vector<std::uint32_t> distances = distances_of_steps(observation);
  for (std::size_t i = 0; i < observation.steps.size(); ++i) {
    const Step& step = observation.steps[i];
    out.push_back({step.point, &step, distances[i] + (step.incidental ? kPollDistance : 0)});
  }
  for (const Step& step : observation.background) {
    out.push_back({step.point + (step.some_operations ? kAtTimes : kInTheBackground), &step,
                   kUnknownDistance, !step.irreversible && !step.some_operations});
  }
  std::map<std::string, std::size_t> rows, seen;
  for (const FaultPlace& place : out) ++rows[place.row];
  for (FaultPlace& place : out) {
    if (rows[place.row] > 1) place.row += kRowNumber + std::to_string(++seen[place.row]);
    place.polled = place.step->incidental;
    place.is_hand_over = place.step->hand_over;
  }
  return out;
}

}  // namespace

// Many messages that lead to a response are irreversible, so there the last one stands for all.
// Steps that not every operation has count if there is no other.
std::vector<FaultPlace> places_of(const OperationShape& shape, const Observation& observation) {
  std::vector<FaultPlace> places = unmarked_places(observation);
  const bool in_every_operation = std::ranges::any_of(observation.steps, &Step::irreversible);
  FaultPlace* last = nullptr;
  for (std::size_t i = 0; i < places.size(); ++i) {
    FaultPlace& place = places[i];
    if (!place.step->irreversible) continue;
    place.distance = 1;
    if (i >= observation.steps.size() && in_every_operation) continue;
    if (shape.effect == Effect::Response && last != nullptr) last->is_effect = false;
    place.is_effect = true;
    last = &place;
  }
  std::optional<std::uint32_t> waits;
  for (auto place = places.rbegin(); place != places.rend(); ++place) {
    if (place->is_effect) {
      place->distance = 0;
      waits = 0;
    } else if (waits && is_paused_at(*place)) {
      ++*waits;
    }
    place->waits_to_effect = waits;
  }
  return places;
}

std::vector<const FaultPlace*> first_and_last_effect(const std::vector<FaultPlace>& places) {
  std::vector<const FaultPlace*> out;
  for (const FaultPlace& place : places) {
    if (!place.is_effect) continue;
    out.resize(std::min<std::size_t>(out.size(), 1));
    out.push_back(&place);
  }
  return out;
}

Situation situation_at(const FaultPlace& place, const CellTarget& target) {
  Situation at{.place = place, .aim = {.target = target}};
  if (target.kind != TargetKind::Tap && target.kind != TargetKind::Workload) at.victim = target;
  if (place.step == nullptr) return at;
  at.aim.trigger = trigger_of(*place.step);
  at.aim.other_instance = target.kind == TargetKind::Part;
  return at;
}

}  // namespace roulette::chaos::explore
