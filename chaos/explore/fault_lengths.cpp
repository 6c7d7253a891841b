// See fault_lengths.h.
#include "chaos/explore/fault_lengths.h"

#include <algorithm>

namespace roulette::chaos::explore {
namespace {

// The judge excuses no outage for a replicated part outside the quorum, even with one instance.
std::uint32_t bearable_ms(const PlanContext& context, const std::vector<std::string>& parts,
                          std::uint32_t wanted_ms) {
  const std::optional<Quorum>& quorum = context.workload.quorum;
  const auto is_lone_instance = [&](const ExploredPart& part) {
    return lists(parts, part.name) && part.is_replicated && !context.is_member(part.name) &&
           !lists(context.observation.with_spare_instance, part.name);
  };
  if (!quorum || std::ranges::none_of(context.topology.parts, is_lone_instance)) return wanted_ms;
  return std::min(wanted_ms, quorum->outage_ms / 4 * 3);
}

}  // namespace

std::uint32_t down_ms(const PlanContext& context, const std::vector<std::string>& parts) {
  const std::optional<Quorum>& quorum = context.workload.quorum;
  const auto is_spare = [&](const std::string& part) { return quorum->can_spare(part); };
  return quorum && std::ranges::any_of(parts, is_spare) ? quorum->away_ms() : kQuickRestartMs;
}

std::uint32_t absence_ms(const PlanContext& context, const std::vector<std::string>& parts) {
  return bearable_ms(context, parts, std::max(context.scope.absence_ms, down_ms(context, parts)));
}

std::uint32_t pause_ms(const PlanContext& context, const FaultPlace& place) {
  const Step& step = *place.step;
  // The steps of one replica alone have no place in the order of an operation.
  if ((place.waits_to_effect || step.some_operations) && may_have_standby(context, step))
    return absence_ms(context, step.senders);
  return bearable_ms(context, step.senders,
                     std::max(context.scope.pause_ms, down_ms(context, step.senders)));
}

// An idle standby sends nothing, so any other part may be one, except a server that operations
// call. The other members are not the standby of a member: its own absence tests those.
bool may_have_standby(const PlanContext& context, const Step& step) {
  const auto is_member = [&](const std::string& part) { return context.is_member(part); };
  if (std::ranges::all_of(step.senders, is_member)) return false;
  const auto may_be_one = [&](const ExploredPart& part) {
    if (lists(step.senders, part.name)) return part.is_replicated;
    const auto calls_it = [&part](const Step& one) {
      return !one.incidental && lists(one.receivers, part.name);
    };
    const bool is_server = only_answers(context.observation, part.name) &&
                           std::ranges::any_of(context.observation.steps, calls_it);
    return !part.is_dependency && !is_server && !is_member(part.name);
  };
  return step.senders.size() > 1 || std::ranges::any_of(context.topology.parts, may_be_one);
}

}  // namespace roulette::chaos::explore
