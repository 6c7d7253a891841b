// See retry_pauses.h.
#include "chaos/explore/retry_pauses.h"

#include <algorithm>

#include "chaos/explore/places.h"
#include "chaos/explore/topology.h"
#include "chaos/fault/fault_kind.h"

namespace roulette::chaos::explore {
namespace {

constexpr std::uint64_t kRetryPausesVersion = 11;
// After the lease. A load balancer may send the first retry to the paused replica again.
constexpr std::uint32_t kRetriesInPause = 2;
constexpr std::uint32_t kRetryMarginMs = 1000;  // for the last retry to be carried out

template <class Test>
bool has_irreversible_step(const Observation& observation, const Test& test) {
  const auto is_it = [&test](const Step& step) { return step.irreversible && test(step); };
  return std::ranges::any_of(observation.steps, is_it) ||
         std::ranges::any_of(observation.background, is_it);
}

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

// The steps of one replica alone have no place in the order of an operation, but they have a time.
bool awaits_retry(const PlanContext& context, const FaultPlace& place) {
  const Step& step = *place.step;
  const auto is_later = [&step](const Step& other) { return other.at_ms >= step.at_ms; };
  const bool precedes_effect = step.some_operations
                                   ? has_irreversible_step(context.observation, is_later)
                                   : place.waits_to_effect && !place.background;
  return precedes_effect && step.at_ms <= context.observation.accepted_ms &&
         may_have_replica(context, step);
}

std::vector<CellTrigger> triggers_before_retry(const PlanContext& context, std::uint64_t version) {
  std::vector<CellTrigger> out;
  if (version < kRetryPausesVersion || context.workload.retry_timeout_ms == 0) return out;
  for (const FaultPlace& place : places_of(context.workload.operation, context.observation)) {
    if (awaits_retry(context, place)) out.push_back(trigger_of(*place.step));
  }
  return out;
}

bool is_pause_at(const Cell& cell, const CellTrigger& at) {
  if (cell.rules.size() != 1) return false;
  const CellRule& rule = cell.rules.front();
  const fault::FaultKind* kind = fault::find_fault(rule.kind);
  return kind != nullptr && kind->effect == fault::FaultEffect::Pauses &&
         rule.target.kind == TargetKind::Sender && rule.trigger == at;
}

}  // namespace

void RetryPauses::add(const PauseLessons& lessons) {
  all_.lease_ms = std::max(all_.lease_ms, lessons.lease_ms);
  all_.takeovers.insert(all_.takeovers.end(), lessons.takeovers.begin(), lessons.takeovers.end());
}

std::uint32_t RetryPauses::least_ms(const WorkloadCells& workload) const {
  return all_.lease_ms + kRetriesInPause * workload.retry_timeout_ms + kRetryMarginMs;
}

std::vector<const Cell*> RetryPauses::too_short(const PlanContext& context,
                                                const Exploration& exploration) const {
  std::vector<const Cell*> out;
  for (const CellTrigger& at : triggers_before_retry(context, exploration.version)) {
    const auto is_long_enough = [&](const Cell& cell) {
      return is_pause_at(cell, at) && duration_ms(cell.rules.front()) >= least_ms(context.workload);
    };
    const auto tried = std::ranges::find_if(exploration.cells, [&at](const Cell& cell) {
      return is_pause_at(cell, at) && (cell.result.status == record::CellStatus::Exercised ||
                                       cell.result.status == record::CellStatus::Suspected);
    });
    if (tried != exploration.cells.end() && std::ranges::count(all_.takeovers, at) == 0 &&
        std::ranges::none_of(exploration.cells, is_long_enough))
      out.push_back(&*tried);
  }
  return out;
}

bool has_retry_pauses(const PlanContext& context, std::uint64_t version) {
  return !triggers_before_retry(context, version).empty();
}

}  // namespace roulette::chaos::explore
