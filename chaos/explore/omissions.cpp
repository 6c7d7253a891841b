// See omissions.h.
#include "chaos/explore/omissions.h"

#include <algorithm>
#include <string>
#include <vector>

#include "chaos/explore/places.h"
#include "chaos/workload/signing/signing_plan.h"
#include "common/base/strings.h"

namespace roulette::chaos::explore {
namespace {

using Names = std::vector<std::string>;

// Faults at random moments rarely meet an operation, so they alone must not give a pass.
void note_blindness(const experiment::SystemPlan& system, const Observation& observation,
                    Plan& plan) {
  const std::vector<Place> places = places_of(system, observation);
  const std::vector<const Place*> effects = first_and_last_effect(places);
  const auto is_traced = [](const Place& place) {
    return place.step->irreversible && !place.step->senders.empty();
  };
  if (effects.empty()) {
    plan.cells.push_back(gap_cell(
        "the irreversible step",
        "no message or system call was seen to broadcast a payment or to make a signature. Put "
        "a tap on that connection, or let the run start the part with `command`"));
  } else if (std::ranges::none_of(places, is_traced)) {
    plan.cells.push_back(gap_cell(
        "its sender", "the sender of " + effects.back()->step->point +
                          " is not one of the parts, or cannot be traced. List every process of "
                          "your service under `parts`, and put no proxy before the tap"));
  }
  const auto cannot_crash = [&](const experiment::PartPlan& part) {
    const auto is_sent_by_it = [&](const Place* place) {
      return std::ranges::count(place->step->senders, part.name) > 0;
    };
    return lacks_agent(system, part) && std::ranges::any_of(effects, is_sent_by_it);
  };
  if (std::ranges::any_of(system.parts, cannot_crash))
    plan.cells.push_back(gap_cell("a crash of its sender",
                                  "the irreversible step is taken in a pod, which only an agent "
                                  "can crash. Add `kubernetes.agent`"));
  for (const experiment::TapPlan& tap : system.taps) {
    const auto is_its = [&](const std::string& point) { return point.starts_with(tap.name + "."); };
    if (std::ranges::none_of(places, is_its, &Place::row) &&
        std::ranges::none_of(observation.rare, is_its))
      plan.cells.push_back(
          gap_cell("tap " + tap.name, "no message passed it. Point your service at " +
                                          (tap.listen.empty() ? tap.to : tap.listen) +
                                          ", or remove the tap from the file"));
  }
}

}  // namespace

void note_omissions(const experiment::SystemPlan& system, const experiment::ExploreScope& scope,
                    const Observation& observation, Plan& plan) {
  note_blindness(system, observation, plan);
  Names spared;
  Names without_data, remote, without_agent;
  for (const experiment::PartPlan& part : system.parts) {
    if (scope.hits(part.name) && lacks_agent(system, part)) without_agent.push_back(part.name);
    if (!scope.hits(part.name))
      spared.push_back(part.name);
    else if (part.is_remote())
      remote.push_back(part.name);
    else if (!part.data.disposable && !is_the_node(system, part))
      without_data.push_back(part.name);
  }
  const auto note = [&plan](const char* what, const Names& names, const char* why) {
    if (!names.empty()) plan.not_planned.push_back(what + joined(names, ", ") + why);
  };
  note("faults of ", spared, ": not listed under `explore.parts`");
  note("disk faults of ", without_data, ": no `data: {dir: ..., disposable: true}`");
  note("disk faults and system calls of ", remote, ": not on this machine");
  note("crashes, pauses and partitions of ", without_agent, ": no `kubernetes.agent`");
  note("faults of the kinds ", scope.skipped, ": listed under `explore.skip`");
  if (system.signing && system.signing->objectives.p99_ms)
    plan.not_planned.emplace_back("`objectives.p99_ms`: the runs consist almost only of faults");
  note("power loss of ", observation.not_intercepted, ": system calls cannot be intercepted");
  Names untraced;
  for (const Step& step : observation.steps) {
    if (step.kind == StepKind::Request && step.senders.empty() && !step.client &&
        std::ranges::count(untraced, step.point) == 0)
      untraced.push_back(step.point);
  }
  note("faults of the sender of ", untraced, ": it is not a part, or cannot be traced");
  note("faults at ", observation.rare, ": seen too seldom to wait for");
}

}  // namespace roulette::chaos::explore
