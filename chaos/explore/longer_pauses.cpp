// See longer_pauses.h.
#include "chaos/explore/longer_pauses.h"

#include <algorithm>
#include <utility>

#include "chaos/explore/checked_cells.h"
#include "chaos/explore/topology.h"
#include "common/base/strings.h"

namespace roulette::chaos::explore {
namespace {

// A sticky load balancer sends each retry to the paused replica until its health checks have
// failed. With common settings that takes 5 to 60 s.
constexpr std::uint32_t kFailoverMs = 60'000;
// A lock that never expires lets no retry through, and each such pause costs a minute.
constexpr std::ptrdiff_t kMostFailoversInVain = 2;

// A liveness probe or a stop rule may end a pause that is longer than the user has chosen. That
// would make a correct service inconclusive.
bool may_end_long_pauses(const experiment::Experiment& explored, const Topology& topology) {
  return !explored.stop.empty() ||
         std::ranges::any_of(topology.parts, [](const ExploredPart& part) {
           return part.in_pods && !part.is_dependency;
         });
}

bool has_trigger_of(const std::vector<const Cell*>& cells, const Cell& cell) {
  return std::ranges::any_of(cells, [&cell](const Cell* other) {
    return other->rules.front().trigger == cell.rules.front().trigger;
  });
}

}  // namespace

std::vector<Cell> LongerPauses::beyond_lease(std::uint32_t lease_ms,
                                             const std::vector<Cell>& added) const {
  const experiment::ExploreScope& scope = context_.scope;
  if (lease_ms < scope.pause_ms) return {};
  const std::uint64_t whole_s = std::uint64_t{lease_ms} * 5 / 4 / 1000 + 2;
  const auto pause_ms =
      static_cast<std::uint32_t>(std::min<std::uint64_t>(whole_s * 1000, scope.most_pause_ms));
  std::vector<Cell> cells = draft(pause_ms);
  std::erase_if(cells, [&](const Cell& cell) {
    const auto stands_for_it = [&](const Cell& other) {
      return other.result.point == cell.result.point && other.victim == cell.victim &&
             other.result.fault == cell.result.fault && duration_ms(other.rules.front()) > lease_ms;
    };
    return std::ranges::any_of(exploration_.cells, stands_for_it) ||
           std::ranges::any_of(added, stands_for_it);
  });
  if (cells.empty()) return {};
  if (pause_ms > lease_ms) return checked(std::move(cells));
  return {gap_cell(
      "pauses that outlast a lease",
      formatted("after a kill an operation was stalled for %u ms, and a pause may last only %u "
                "ms. Shorten the lease, or raise `explore.pause_ms` and have that approved",
                lease_ms, scope.most_pause_ms))};
}

std::vector<Cell> LongerPauses::beyond_retries(const RetryPauses& pauses) const {
  const std::vector<const Cell*> too_short = pauses.too_short(context_, exploration_);
  if (too_short.empty()) return {};
  const std::uint32_t least_ms = pauses.least_ms(context_.workload);
  const std::uint32_t most_ms = context_.scope.most_pause_ms;
  // With a reserve, since a later run may measure a slightly longer lease.
  const std::uint32_t pause_ms = std::min((least_ms + 1999) / 1000 * 1000, most_ms);
  std::vector<Cell> cells = draft_at(too_short, pause_ms);
  if (pause_ms >= least_ms && !cells.empty()) return checked(std::move(cells));
  return {gap_cell(
      "pauses that outlast the client's retries",
      formatted("a retry may need %u ms to reach another replica, and a pause may last only %u "
                "ms. Lower the request's `timeout_ms`, or set `explore.pause_ms` above your "
                "longest lease plus twice that timeout plus 1 s, and have that approved",
                least_ms, most_ms))};
}

std::vector<Cell> LongerPauses::beyond_failover(const RetryPauses& pauses) const {
  if (may_end_long_pauses(explored_, context_.topology)) return {};
  const std::uint32_t pause_ms =
      std::min(with_retries_ms(kFailoverMs, context_.workload), context_.scope.most_pause_ms);
  std::ptrdiff_t spare = kMostFailoversInVain;
  std::vector<const Cell*> shorter;
  const std::vector<const Cell*> too_short = pauses.too_short(context_, exploration_);
  for (const auto& [pause, may_have_standby] : longest_retry_pauses(context_, exploration_)) {
    const bool has_held = pause->result.status == record::CellStatus::Exercised;
    const bool lacks_takeover = pauses.lacks_takeover(*pause);
    if (duration_ms(pause->rules.front()) >= pause_ms) {
      if (!has_held || lacks_takeover) --spare;
    } else if (has_held && lacks_takeover && may_have_standby &&
               !has_trigger_of(too_short, *pause)) {
      shorter.push_back(pause);
    }
  }
  if (spare <= 0 || shorter.empty()) return {};
  std::vector<Cell> cells = draft_at(shorter, pause_ms);
  std::ranges::stable_sort(cells, std::ranges::greater{}, &Cell::danger);
  if (std::ssize(cells) > spare) cells.erase(cells.begin() + spare, cells.end());
  return checked(std::move(cells));
}

std::vector<Cell> LongerPauses::draft(std::uint32_t pause_ms) const {
  experiment::ExploreScope longer = context_.scope;
  longer.pause_ms = pause_ms;
  return draft_longer_pauses(explored_, longer, context_.workload, context_.observation);
}

std::vector<Cell> LongerPauses::draft_at(const std::vector<const Cell*>& shorter,
                                         std::uint32_t pause_ms) const {
  std::vector<Cell> out = draft(pause_ms);
  std::erase_if(out, [&shorter](const Cell& cell) { return !has_trigger_of(shorter, cell); });
  return out;
}

std::vector<Cell> LongerPauses::checked(std::vector<Cell> cells) const {
  return checked_cells(explored_, context_.workload, context_.observation, std::move(cells));
}

}  // namespace roulette::chaos::explore
