// See retry_pauses.h.
#include "chaos/explore/retry_pauses.h"

#include <algorithm>
#include <iterator>
#include <set>

#include "chaos/explore/places.h"
#include "chaos/explore/plan.h"
#include "chaos/explore/topology.h"
#include "chaos/fault/fault_kind.h"

namespace roulette::chaos::explore {
namespace {

constexpr std::uint64_t kRetryPausesVersion = 11;
// A load balancer may send the first retry to the paused replica again.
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

// Then no other part can get a retry while the sender is paused.
bool is_sent_by_only_endpoint(const PlanContext& context, const Step& step) {
  return step.senders == std::vector{context.workload.part_of_all_requests};
}

// Behind a sticky load balancer, a replica may be idle, answer only health checks, or be seen only
// as a worker. So any other part can be one, except a database.
bool may_have_standby(const PlanContext& context, const Step& step) {
  const Observation& observation = context.observation;
  const auto may_be_one = [&](const ExploredPart& part) {
    const auto calls_it = [&part](const Step& one) {
      return !one.incidental && lists(one.receivers, part.name);
    };
    const bool is_database =
        only_answers(observation, part.name) && std::ranges::any_of(observation.steps, calls_it);
    return !part.is_dependency && !is_database && !lists(step.senders, part.name);
  };
  return step.senders.size() > 1 || std::ranges::any_of(context.topology.parts, may_be_one);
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
  std::ranges::copy(lessons.takeovers, std::back_inserter(all_.takeovers));
  std::ranges::copy(lessons.answered, std::back_inserter(all_.answered));
  std::ranges::copy(lessons.unanswered, std::back_inserter(all_.unanswered));
}

std::uint32_t RetryPauses::least_ms(const WorkloadCells& workload) const {
  return with_retries_ms(all_.lease_ms, workload);
}

std::vector<const Cell*> RetryPauses::too_short(const PlanContext& context,
                                                const Exploration& exploration) const {
  std::vector<const Cell*> out;
  for (const Step* step : steps_before_retry(context, exploration.version)) {
    if (!may_have_replica(context, *step)) continue;
    const CellTrigger at = trigger_of(*step);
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

bool RetryPauses::lacks_takeover(const Cell& pause) const {
  const std::optional<CellTrigger>& at = pause.rules.front().trigger;
  return std::ranges::count(all_.unanswered, at) > 0 &&
         std::ranges::count(all_.answered, at) == 0 && std::ranges::count(all_.takeovers, at) == 0;
}

std::vector<std::string> RetryPauses::untried_takeovers(const PlanContext& context,
                                                        const Exploration& exploration) const {
  std::set<std::string> out;
  for (const RetryPause& pause : longest_retry_pauses(context, exploration)) {
    if (lacks_takeover(*pause.cell)) out.insert(pause.cell->result.point);
  }
  return {out.begin(), out.end()};
}

bool has_retry_pauses(const PlanContext& context, std::uint64_t version) {
  return !steps_before_retry(context, version).empty();
}

std::vector<RetryPause> longest_retry_pauses(const PlanContext& context,
                                             const Exploration& exploration) {
  std::vector<RetryPause> out;
  for (const Step* step : steps_before_retry(context, exploration.version)) {
    if (is_sent_by_only_endpoint(context, *step)) continue;
    const CellTrigger at = trigger_of(*step);
    const Cell* longest = nullptr;
    for (const Cell& cell : exploration.cells) {
      if (!is_pause_at(cell, at)) continue;
      if (longest == nullptr ||
          duration_ms(cell.rules.front()) > duration_ms(longest->rules.front()))
        longest = &cell;
    }
    if (longest != nullptr && std::ranges::count(out, longest, &RetryPause::cell) == 0)
      out.push_back({longest, may_have_standby(context, *step)});
  }
  return out;
}

std::uint32_t with_retries_ms(std::uint32_t wait_ms, const WorkloadCells& workload) {
  return wait_ms + kRetriesInPause * workload.retry_timeout_ms + kRetryMarginMs;
}

Result<RetryPauses> read_retry_pauses(const PlanContext& context, const Exploration& exploration,
                                      const std::filesystem::path& folder) {
  RetryPauses out;
  if (!has_retry_pauses(context, exploration.version)) return out;
  for (const RunEntry& run : exploration.runs) {
    if (!has_binding_lessons(run)) continue;
    const Result<PauseLessons> lessons =
        read_pause_lessons(context.workload, exploration, run, folder / run.folder);
    if (!lessons) return lessons.error().with_context(run.folder);
    out.add(*lessons);
  }
  return out;
}

std::string untried_takeovers_sentence(const std::vector<std::string>& points) {
  return "a takeover during a pause at " + first_points(points) +
         ": no retry got a result before the pause ended. If a load balancer or a lock needs "
         "longer to give the work to another replica, set `explore.pause_ms` above that time "
         "plus twice the request's `timeout_ms`";
}

std::vector<Cell> name_untried_takeovers(const experiment::Experiment& explored,
                                         const experiment::ExploreScope& scope,
                                         const WorkloadCells& workload,
                                         const std::filesystem::path& folder,
                                         Exploration& exploration) {
  if (exploration.version < kUntriedTakeoversVersion) return {};
  const Topology topology = topology_of(explored, scope, workload);
  const PlanContext context{scope, workload, topology, exploration.observation};
  const Result<RetryPauses> pauses = read_retry_pauses(context, exploration, folder);
  if (!pauses) return {gap_cell("the records of earlier runs", pauses.error().message)};
  exploration.untried_takeovers = pauses->untried_takeovers(context, exploration);
  if (!exploration.untried_takeovers.empty())
    record::note_once(exploration.not_planned,
                      untried_takeovers_sentence(exploration.untried_takeovers));
  return {};
}

}  // namespace roulette::chaos::explore
