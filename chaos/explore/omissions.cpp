// See omissions.h.
#include "chaos/explore/omissions.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <string>
#include <vector>

#include "chaos/explore/fault_lengths.h"
#include "chaos/explore/idle_taps.h"
#include "chaos/explore/kind_table.h"
#include "chaos/explore/observe/folding.h"
#include "chaos/explore/places.h"
#include "common/base/strings.h"

namespace roulette::chaos::explore {
namespace {

using Names = std::vector<std::string>;

// A part that `explore.parts` leaves out is named in the result, so it is no such gap.
void note_untried_hand_overs(const PlanContext& context, const std::vector<FaultPlace>& places,
                             CellPlan& plan) {
  Names points;
  for (const FaultPlace& place : places) {
    const Step& step = *place.step;
    const auto accounts_for_it = [&step](const ExploredPart& part) {
      return lists(step.senders, part.name) && (part.takes_signals() || !part.in_scope);
    };
    if ((step.hand_over || step.irreversible) && !step.client &&
        std::ranges::none_of(context.topology.parts, accounts_for_it))
      record::note_once(points, step.point);
  }
  if (points.empty()) return;
  plan.cells.push_back(gap_cell(
      "a crash at a hand-over",
      "the sender of " + first_points(points) +
          " is not a part that can be killed. List it under `parts`, and put no proxy before the "
          "tap. To pass without killing it, also leave it out of `explore.parts`"));
}

// Faults at random moments rarely meet an operation, so they alone must not give a pass.
void note_blindness(const PlanContext& context, const std::vector<FaultPlace>& places,
                    CellPlan& plan) {
  const std::size_t planned = plan.cells.size();
  const std::vector<const FaultPlace*> effects = first_and_last_effect(places);
  const auto is_traced = [](const FaultPlace& place) {
    return place.step->irreversible && !place.step->senders.empty();
  };
  if (effects.empty()) {
    plan.cells.push_back(gap_cell(
        "the irreversible step",
        "no message or system call was seen to " + context.workload.effect_words +
            ". Put a tap on that connection, or let the run start the part with `command`"));
  } else if (std::ranges::none_of(places, is_traced)) {
    plan.cells.push_back(gap_cell(
        "its sender", "the sender of " + effects.back()->step->point +
                          " is not one of the parts, or cannot be traced. List every process of "
                          "your service under `parts`, and put no proxy before the tap"));
  }
  const auto cannot_crash = [&](const ExploredPart& part) {
    const auto is_sent_by_it = [&](const FaultPlace* place) {
      return lists(place->step->senders, part.name);
    };
    return part.signal_obstacle && std::ranges::any_of(effects, is_sent_by_it);
  };
  const auto sender = std::ranges::find_if(context.topology.parts, cannot_crash);
  if (sender != context.topology.parts.end())
    plan.cells.push_back(gap_cell("a crash of its sender", sender->signal_obstacle->crash_gap));
  if (plan.cells.size() == planned) note_untried_hand_overs(context, places, plan);
}

}  // namespace

void note_omissions(const PlanContext& context, const std::vector<FaultPlace>& places,
                    CellPlan& plan) {
  const Observation& observation = context.observation;
  note_blindness(context, places, plan);
  Names spared;
  Names without_data, remote, containers, restarted, needed;
  std::map<std::string, Names> without_signals;  // by what is missing
  for (const ExploredPart& part : context.topology.parts) {
    if (part.in_scope && part.signal_obstacle)
      without_signals[part.signal_obstacle->missing].push_back(part.name);
    if (part.takes_signals() && !part.can_stay_down) restarted.push_back(part.name);
    if (part.takes_signals() && absence_ms(context, {part.name}) < context.scope.absence_ms)
      needed.push_back(part.name);
    if (!part.in_scope)
      spared.push_back(part.name);
    else if (part.is_container)
      containers.push_back(part.name);
    else if (part.is_remote)
      remote.push_back(part.name);
    else if (!part.has_disposable_data && !part.is_dependency)
      without_data.push_back(part.name);
  }
  const auto note = [&plan](const char* what, const Names& names, const std::string& why) {
    if (!names.empty()) plan.not_planned.push_back(what + joined(names, ", ") + why);
  };
  note("faults of ", spared, ": not listed under `explore.parts`");
  note("disk faults of ", without_data, ": no `data: {dir: ..., disposable: true}`");
  note("disk faults and system calls of ", remote, ": not on this machine");
  note("disk faults and system calls of ", containers, ": containers get none");
  for (const auto& [missing, parts] : without_signals)
    note("crashes, pauses and partitions of ", parts, ": " + missing);
  note("faults at the connections ", context.scope.untapped, ": listed under `explore.untapped`");
  note("faults of operations that bypass the taps ", context.scope.procedure_taps,
       ": listed under `explore.procedure_taps`");
  note("pauses, delays and outages at the taps ", context.scope.standby_taps,
       ": listed under `explore.standby_taps`");
  note("faults at the taps ", unused_member_taps(context.topology, observation),
       ": the quorum did not use them in the observing run");
  note("long deaths of ", restarted, ": a supervisor restarts them, so they are only paused");
  note("absences of ", needed, " beyond `outage_ms`: no other instance could take over");
  note("faults of the kinds ", context.scope.skipped, ": listed under `explore.skip`");
  note("faults of the kinds ", context.scope.unrequested, ": not listed under `explore.also`");
  std::ranges::copy(spared_sentences(observation), std::back_inserter(plan.not_planned));
  std::ranges::copy(context.workload.not_judged, std::back_inserter(plan.not_planned));
  for (const ExploredKind* kind : explored_kinds(context.workload)) {
    const std::string sentence = kind->not_planned ? kind->not_planned(context) : "";
    if (!sentence.empty()) plan.not_planned.push_back(sentence);
  }
  Names untraced;
  for (const Step& step : observation.steps) {
    if (step.kind == StepKind::Request && step.senders.empty() && !step.client &&
        std::ranges::count(untraced, step.point) == 0)
      untraced.push_back(step.point);
  }
  note("faults of the sender of ", untraced, ": it is not a part, or cannot be traced");
  note("faults at ", observation.rare,
       ": these syncs are rare, and a kill leaves the same files without them");
}

}  // namespace roulette::chaos::explore
