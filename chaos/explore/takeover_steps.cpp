// See takeover_steps.h.
#include "chaos/explore/takeover_steps.h"

#include <algorithm>
#include <optional>
#include <string>

#include "chaos/explore/places.h"
#include "chaos/explore/workload_cells.h"

namespace roulette::chaos::explore {
namespace {

constexpr std::uint64_t kRetryPausesVersion = 11;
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
bool is_sent_by_only_endpoint(const WorkloadCells& workload, const Step& step,
                              std::uint64_t version) {
  return step.senders == std::vector{version >= kTakeoverPausesVersion
                                         ? workload.part_of_all_requests
                                         : workload.older_part_of_all_requests};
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

// The file's limit on an outage holds without a spare member, and without one instance of a
// replicated part that is not a member. Only of a Compose service does the file say that it has a
// second instance, so the pause of any other must not use up that limit.
std::uint32_t takeover_in_quorum_ms(const PlanContext& context, const Quorum& quorum,
                                    const Step& step) {
  bool is_limited = false, has_standby = false;
  for (const ExploredPart& part : context.topology.parts) {
    if (!lists(step.senders, part.name) || !part.takes_signals()) continue;
    const bool is_in_quorum = is_member(context, part.name);
    const bool must_fail_over = part.is_replicated && !is_in_quorum;
    if (must_fail_over && !part.is_container)
      return context.scope.takeover_pause_within(quorum.outage_ms / 4 * 3);
    if (must_fail_over || quorum.can_spare(part.name)) is_limited = true;
    if (is_in_quorum ? part.is_replicated : may_have_standby(context, step)) has_standby = true;
  }
  if (is_limited) return context.scope.takeover_pause_within(quorum.away_ms());
  return has_standby ? failover_pause_ms(context) : 0;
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
std::vector<const Step*> steps_before_retry(const PlanContext& context, std::uint64_t version) {
  std::vector<const Step*> out;
  if (version < kRetryPausesVersion || context.workload.retry_timeout_ms == 0) return out;
  for (const FaultPlace& place : places_of(context.workload.operation, context.observation)) {
    if (awaits_retry(context, place) &&
        (version >= kUntriedTakeoversVersion || may_have_replica(context, *place.step)))
      out.push_back(place.step);
  }
  return out;
}

std::uint32_t with_retries_ms(std::uint32_t wait_ms, const WorkloadCells& workload) {
  return wait_ms + kRetriesInPause * workload.retry_timeout_ms + kRetryMarginMs;
}

std::vector<TakeoverStep> takeover_steps(const PlanContext& context, std::uint64_t version) {
  std::vector<TakeoverStep> out;
  for (const Step* step : steps_before_retry(context, version)) {
    const bool is_long = context.scope.takeover_pause_ms > 0 || may_have_standby(context, *step);
    out.push_back({step, is_long ? failover_pause_ms(context) : 0});
  }
  if (const auto& quorum = context.workload.quorum; quorum && version >= kTakeoverPausesVersion) {
    for (const FaultPlace& place : places_of(context.workload.operation, context.observation)) {
      if (place.background) continue;
      if (const std::uint32_t ms = takeover_in_quorum_ms(context, *quorum, *place.step); ms > 0)
        out.push_back({place.step, ms});
    }
  }
  std::erase_if(out, [&](const TakeoverStep& one) {
    return is_sent_by_only_endpoint(context.workload, *one.step, version);
  });
  return out;
}

bool shortens_pauses_of_members(const PlanContext& context) {
  const std::optional<Quorum>& quorum = context.workload.quorum;
  const experiment::ExploreScope& scope = context.scope;
  if (!quorum || !quorum->has_spare || !scope.allows("SIGSTOP")) return false;
  const auto can_be_hit = [&context](const std::string& member) {
    return context.topology.takes_signals(member);
  };
  const std::uint32_t due_ms = quorum->away_ms();
  return std::ranges::any_of(quorum->members, can_be_hit) &&
         std::max(scope.pause_ms, scope.takeover_pause_within(due_ms)) < due_ms;
}

}  // namespace roulette::chaos::explore
