// See places.h.
#include "chaos/explore/places.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "chaos/experiment/part_plan.h"
#include "chaos/explore/record/cell_labels.h"

namespace roulette::chaos::explore {
namespace {

constexpr std::uint32_t kUnknownDistance = 3;
constexpr std::uint32_t kPollDistance = 6;  // added for a point that an idle system passes too

bool is_after_sync(const Step& step) {
  const std::optional<experiment::CallPoint> call = experiment::parse_call_point(step.point);
  return call && call->call == "fsync" && call->after;
}

// A killed process leaves the same files before and after a sync, so of several syncs in a row only
// the last is tried on both sides.
bool repeats_crash_window(const std::vector<Step>& steps, std::size_t i) {
  return is_after_sync(steps[i]) && !steps[i].irreversible && i + 2 < steps.size() &&
         is_after_sync(steps[i + 2]) && steps[i + 2].via == steps[i].via;
}

class Places {
 public:
  explicit Places(const Observation& observation) : observation_(observation) {
    for (const std::vector<Step>* steps : {&observation.steps, &observation.background}) {
      for (const Step& step : *steps) {
        if (is_message(step) && !step.client)
          servers_.insert(step.receivers.begin(), step.receivers.end());
      }
    }
    for (const Step& step : observation.steps) {
      if (!is_message(step)) continue;
      for (const std::string& sender : step.senders) servers_.erase(sender);
    }
  }

  std::vector<FaultPlace> all() {
    const std::vector<Step>& steps = observation_.steps;
    const std::vector<std::uint32_t> distances = distances_of_steps();
    for (std::size_t i = 0; i < steps.size(); ++i) {
      if (repeats_crash_window(steps, i)) continue;
      const bool polled = is_polled(steps[i]) && i != last_wait_before_effect();
      add("", {"", &steps[i], distances[i] + (polled ? kPollDistance : 0), false, polled});
    }
    for (const Step& step : observation_.background) {
      const bool idle = !step.irreversible && !step.some_operations;
      if (idle && is_after_sync(step)) continue;
      add(step.some_operations ? kAtTimes : kInTheBackground,
          {"", &step, step.irreversible ? 0U : kUnknownDistance, idle, false});
    }
    std::map<std::string, std::size_t> seen;
    for (FaultPlace& place : out_) {
      if (rows_[place.row] > 1) place.row += kRowNumber + std::to_string(++seen[place.row]);
    }
    return std::move(out_);
  }

 private:
  [[nodiscard]] bool is_polled(const Step& step) const {
    return !step.irreversible && std::ranges::any_of(observation_.background, [&](const Step& one) {
      return one.point == step.point && !one.some_operations;
    });
  }

  // A worker's claim often has the name of its poll, and a pause there outlasts its lease.
  [[nodiscard]] std::size_t last_wait_before_effect() const {
    std::size_t out = SIZE_MAX;
    for (std::size_t i = 0; i < observation_.steps.size(); ++i) {
      const Step& step = observation_.steps[i];
      if (step.irreversible) break;
      if (step.kind == StepKind::Answer) out = i;
    }
    return out;
  }

  // Of a database or another part that only answers. Its messages are the points that matter.
  [[nodiscard]] bool is_servers_call(const Step& step) const {
    return !is_message(step) && !step.irreversible && servers_.contains(step.via);
  }

  void add(const std::string& suffix, FaultPlace place) {
    const Step& step = *place.step;
    if (is_servers_call(step)) {
      if (step.kind == StepKind::AfterCall || !servers_calls_.insert(step.point).second) return;
      place.polled = true;
      place.distance += kPollDistance;
    }
    place.row = step.point + suffix;
    ++rows_[place.row];
    out_.push_back(std::move(place));
  }

  [[nodiscard]] std::vector<std::uint32_t> distances_of_steps() const {
    std::vector<std::uint32_t> calls;  // how many have begun at each step
    std::vector<std::uint32_t> effects;
    std::optional<std::uint32_t> promise;
    std::uint32_t count = 0;
    for (const Step& step : observation_.steps) {
      const bool begins = step.kind == StepKind::Request || step.kind == StepKind::BeforeCall;
      const bool counts = begins && !is_polled(step) && !is_servers_call(step);
      calls.push_back(count += counts ? 1 : 0);
      if (step.irreversible) effects.push_back(count);
      if (counts && !step.client && step.at_ms <= observation_.accepted_ms) promise = count;
    }
    if (promise) effects.push_back(*promise);
    for (std::uint32_t& call : calls) {
      std::uint32_t nearest = effects.empty() ? 1 : UINT32_MAX;
      for (const std::uint32_t effect : effects)
        nearest = std::min(nearest, std::max(call, effect) - std::min(call, effect));
      call = nearest;
    }
    return calls;
  }

  const Observation& observation_;
  std::set<std::string> servers_, servers_calls_;
  std::map<std::string, std::size_t> rows_;
  std::vector<FaultPlace> out_;
};

}  // namespace

// Many messages that lead to a response are irreversible, so there the last one stands for all.
// Steps of only some operations count if every operation has none.
std::vector<FaultPlace> places_of(const OperationShape& shape, const Observation& observation) {
  std::vector<FaultPlace> places = Places(observation).all();
  const bool in_every_operation = std::ranges::any_of(observation.steps, &Step::irreversible);
  FaultPlace* last = nullptr;
  for (FaultPlace& place : places) {
    if (!place.step->irreversible) continue;
    place.distance = 1;
    if (place.step->some_operations && in_every_operation) continue;
    if (shape.effect == Effect::Response && last != nullptr) last->is_effect = false;
    place.is_effect = true;
    last = &place;
  }
  std::optional<std::uint32_t> waits;
  for (auto place = places.rbegin(); place != places.rend(); ++place) {
    if (place->is_effect) {
      place->distance = 0;
      waits = 0;
    } else if (waits && is_wait(*place->step) && !place->polled && !place->background) {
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
