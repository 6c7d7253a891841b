// See takeover_steps.h.
#include "chaos/explore/takeover_steps.h"

#include <algorithm>
#include <optional>
#include <string>

#include "chaos/explore/places.h"
#include "chaos/explore/workload_cells.h"
#include "chaos/fault/fault_kind.h"

namespace roulette::chaos::explore {
namespace {

// A load balancer may send the first retry to the paused replica again.
constexpr std::uint32_t kRetriesInPause = 2;
constexpr std::uint32_t kRetryMarginMs = 1000;  // for the last retry to be carried out
// A sticky load balancer sends each request to the paused replica until its health checks have
// failed. With common settings that takes 5 to 60 s.
constexpr std::uint32_t kFailoverMs = 60'000;

template <class Test>
bool has_irreversible_step(const Observation& observation, const Test& test) {
  const auto is_it = [&test](const Step& step) { return step.irreversible && test(step); };
  return std::ranges::any_of(observation.steps, is_it) ||
         std::ranges::any_of(observation.background, is_it);
}

// Then no other part can get a retry while the sender is paused.
bool is_sent_by_only_endpoint(const WorkloadCells& workload, const Step& step) {
  return step.senders == std::vector{workload.part_of_all_requests};
}

bool is_member(const PlanContext& context, const std::string& part) {
  return context.workload.quorum && lists(context.workload.quorum->members, part);
}

bool has_replicated_sender(const PlanContext& context, const Step& step) {
  return std::ranges::any_of(context.topology.parts, [&step](const ExploredPart& part) {
    return part.is_replicated && lists(step.senders, part.name);
  });
}

// Behind a sticky load balancer, a replica may be idle, answer only health checks, or be seen only
// as a worker. So any other part can be one, except a database or a member of the quorum.
bool may_have_standby(const PlanContext& context, const Step& step) {
  const Observation& observation = context.observation;
  const auto may_be_one = [&](const ExploredPart& part) {
    const auto calls_it = [&part](const Step& one) {
      return !one.incidental && lists(one.receivers, part.name);
    };
    const bool is_database =
        only_answers(observation, part.name) && std::ranges::any_of(observation.steps, calls_it);
    return !part.is_dependency && !is_database && !is_member(context, part.name) &&
           !lists(step.senders, part.name);
  };
  return step.senders.size() > 1 || has_replicated_sender(context, step) ||
         std::ranges::any_of(context.topology.parts, may_be_one);
}

std::uint32_t failover_pause_ms(const PlanContext& context) {
  const std::uint32_t stated_ms = context.scope.takeover_pause_ms;
  return stated_ms > 0 ? stated_ms : with_retries_ms(kFailoverMs, context.workload);
}

// Whether signing has to go on while it is paused, or one of its instances if it is not a member.
bool is_spare(const PlanContext& context, const ExploredPart& part) {
  if (is_member(context, part.name)) return context.workload.quorum->has_spare;
  return lists(context.observation.with_spare_instance, part.name) ||
         (part.is_replicated && part.is_container);
}

// 0 if no part can take over from the step's sender.
std::uint32_t takeover_in_quorum_ms(const PlanContext& context, const Quorum& quorum,
                                    const Step& step) {
  bool has_spare = false, has_standby = false;
  for (const ExploredPart& part : context.topology.parts) {
    if (!lists(step.senders, part.name) || !part.takes_signals()) continue;
    const bool is_in_quorum = is_member(context, part.name);
    // The judge excuses no outage for a replicated part outside the quorum. So the pause of its
    // only instance must end in time, or a correct service would fail.
    if (part.is_replicated && !is_in_quorum && !is_spare(context, part))
      return context.scope.takeover_pause_within(quorum.outage_ms / 4 * 3);
    if (is_spare(context, part)) has_spare = true;
    if (is_in_quorum ? part.is_replicated : may_have_standby(context, step)) has_standby = true;
  }
  if (has_spare) return context.scope.takeover_pause_within(quorum.away_ms());
  return has_standby ? failover_pause_ms(context) : 0;
}

bool allows_pause(const experiment::ExploreScope& scope) {
  return std::ranges::any_of(fault::fault_table(), [&scope](const fault::FaultKind* kind) {
    return kind->effect == fault::FaultEffect::Pauses && scope.allows(kind->name);
  });
}

// Only such a pause is sure to hit an instance that is in use. An idle one may still poll.
bool is_paused_as_sender(const PlanContext& context, const std::string& part) {
  const Observation& seen = context.observation;
  const auto hits_it = [&](const FaultPlace& place) {
    const Step& step = *place.step;
    return is_paused_at(place) && step.senders == std::vector{part} &&
           (step.own || !has_point(seen.background, step.point));
  };
  return std::ranges::any_of(places_of(context.workload.operation, seen), hits_it);
}

// The steps of one replica alone have no place in the order of an operation, but they have a time.
bool awaits_retry(const PlanContext& context, const FaultPlace& place) {
  const Step& step = *place.step;
  const auto is_later = [&step](const Step& other) { return other.at_ms >= step.at_ms; };
  const bool precedes_effect = step.some_operations
                                   ? has_irreversible_step(context.observation, is_later)
                                   : place.waits_to_effect && !place.background;
  return precedes_effect && step.at_ms <= context.observation.accepted_ms;
}

}  // namespace

// An idle standby sends nothing, so any other part may be one. But a service that answers before it
// acts usually has a queue or a database as its other part.
bool may_have_replica(const PlanContext& context, const Step& step) {
  if (std::ranges::count(context.topology.parts, false, &ExploredPart::is_dependency) < 2)
    return false;
  const Observation& observation = context.observation;
  return step.senders.size() > 1 || step.some_operations || !context.topology.leaders.empty() ||
         has_irreversible_step(observation, [&observation](const Step& one) {
           return one.at_ms <= observation.accepted_ms;
         });
}

// A replica may be missing from the file, so a pass also names steps for which none is seen.
std::vector<const Step*> steps_before_retry(const PlanContext& context) {
  std::vector<const Step*> out;
  if (context.workload.retry_timeout_ms == 0) return out;
  for (const FaultPlace& place : places_of(context.workload.operation, context.observation)) {
    if (awaits_retry(context, place)) out.push_back(place.step);
  }
  return out;
}

std::uint32_t with_retries_ms(std::uint32_t wait_ms, const WorkloadCells& workload) {
  return wait_ms + kRetriesInPause * workload.retry_timeout_ms + kRetryMarginMs;
}

std::vector<TakeoverStep> takeover_steps(const PlanContext& context) {
  std::vector<TakeoverStep> out;
  for (const Step* step : steps_before_retry(context)) {
    const bool is_long = context.scope.takeover_pause_ms > 0 || may_have_standby(context, *step);
    out.push_back({step, is_long ? failover_pause_ms(context) : 0});
  }
  if (const auto& quorum = context.workload.quorum) {
    for (const FaultPlace& place : places_of(context.workload.operation, context.observation)) {
      if (place.background) continue;
      if (const std::uint32_t ms = takeover_in_quorum_ms(context, *quorum, *place.step); ms > 0)
        out.push_back({place.step, ms});
    }
  }
  std::erase_if(out, [&](const TakeoverStep& one) {
    return is_sent_by_only_endpoint(context.workload, *one.step);
  });
  return out;
}

std::uint32_t spare_instance_pause_ms(const PlanContext& context, const std::string& part) {
  const std::optional<Quorum>& quorum = context.workload.quorum;
  if (!quorum || is_member(context, part) || !lists(context.observation.with_spare_instance, part))
    return 0;
  return context.scope.takeover_pause_within(quorum->away_ms());
}

std::vector<std::string> untried_pauses_of_spares(const PlanContext& context) {
  const std::optional<Quorum>& quorum = context.workload.quorum;
  const experiment::ExploreScope& scope = context.scope;
  if (!quorum || !allows_pause(scope)) return {};
  std::vector<std::string> out;
  bool needs_long_pause = false;
  for (const ExploredPart& part : context.topology.parts) {
    if (!part.takes_signals()) continue;
    const bool has_spare_instance = spare_instance_pause_ms(context, part.name) > 0;
    if (has_spare_instance || quorum->can_spare(part.name)) needs_long_pause = true;
    if (has_spare_instance && !is_paused_as_sender(context, part.name))
      out.push_back("a pause of the active replica of " + part.name +
                    ": no pause is aimed at a call that only this replica makes, so each may have "
                    "hit an idle one");
  }
  const std::uint32_t due_ms = quorum->away_ms();
  if (needs_long_pause && std::max(scope.pause_ms, scope.takeover_pause_within(due_ms)) < due_ms)
    out.emplace_back(
        "pauses of a spare member or replica for longer than `outage_ms`: "
        "`explore.takeover_pause_ms`, or the limit of 10 minutes, shortens them");
  return out;
}

}  // namespace roulette::chaos::explore
