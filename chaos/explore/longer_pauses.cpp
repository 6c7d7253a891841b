// See longer_pauses.h.
#include "chaos/explore/longer_pauses.h"

#include <algorithm>
#include <map>
#include <utility>

#include "chaos/explore/checked_cells.h"
#include "common/base/strings.h"

namespace roulette::chaos::explore {
namespace {

bool has_aim_of(const std::vector<const Cell*>& cells, const CellRule& pause) {
  return std::ranges::any_of(cells, [&](const Cell* other) {
    const CellRule& rule = other->rules.front();
    return rule.trigger == pause.trigger && rule.among == pause.among;
  });
}

bool differ_only_in_length(const Cell& a, const Cell& b) {
  return a.result.point == b.result.point && a.victim == b.victim &&
         a.result.fault == b.result.fault;
}

Cell failover_gap(const PauseWithoutTakeover& pause, std::uint32_t most_ms) {
  return gap_cell(
      "pauses that outlast a failover",
      formatted("no other replica took over during the pause at %s. That may need %u ms, and a "
                "pause may last only %u ms. Set `explore.takeover_pause_ms` above the failover "
                "time plus twice the request's `timeout_ms` plus 1 s, and have that approved",
                pause.cell->result.point.c_str(), pause.least_ms, most_ms));
}

Cell unplanned_pause_gap(const Cell& shorter, std::uint32_t pause_ms) {
  return gap_cell(formatted("pauses of %u ms that outlast a failover", pause_ms),
                  "no other replica took over during the pause at " + shorter.result.point +
                      ", and the plan has no longer pause there. Begin again with `--fresh`");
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
      return differ_only_in_length(other, cell) && duration_ms(other.rules.front()) > lease_ms;
    };
    return std::ranges::any_of(exploration_.cells, stands_for_it) ||
           std::ranges::any_of(added, stands_for_it);
  });
  if (cells.empty()) return {};
  if (pause_ms > lease_ms) return checked(std::move(cells));
  return {gap_cell(
      "pauses that outlast a lease",
      formatted("after a kill an operation was stalled for %u ms, and a pause may last only %u "
                "ms. Shorten the lease, or set `explore.takeover_pause_ms` above it and have that "
                "approved",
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
      formatted(
          "a retry may need %u ms to reach another replica, and a pause may last only %u "
          "ms. Lower the request's `timeout_ms`, or set `explore.takeover_pause_ms` above your "
          "longest lease plus twice that timeout plus 1 s, and have that approved",
          least_ms, most_ms))};
}

std::vector<Cell> LongerPauses::beyond_failover(const RetryPauses& pauses,
                                                const std::vector<Cell>& added) const {
  const std::uint32_t most_ms = context_.scope.most_pause_ms;
  std::vector<Cell> out;
  std::map<std::uint32_t, std::vector<const Cell*>> shorter;  // by the length that is due
  for (const PauseWithoutTakeover& pause : pauses.without_takeover(context_, exploration_)) {
    const Cell& cell = *pause.cell;
    const auto is_longer = [&cell](const Cell& other) {
      return differ_only_in_length(other, cell);
    };
    if (!pause.is_too_short() || cell.result.status != record::CellStatus::Exercised ||
        std::ranges::any_of(added, is_longer))
      continue;
    if (duration_ms(cell.rules.front()) < most_ms)
      shorter[std::min(pause.least_ms, most_ms)].push_back(&cell);
    else if (out.empty())
      out.push_back(failover_gap(pause, most_ms));
  }
  for (const auto& [pause_ms, cells] : shorter) {
    std::vector<Cell> longer = draft_at(cells, pause_ms);
    if (longer.empty()) out.push_back(unplanned_pause_gap(*cells.front(), pause_ms));
    for (Cell& cell : checked(std::move(longer))) {
      cell.sentence += ". A shorter pause showed no takeover; see `explore.takeover_pause_ms`";
      out.push_back(std::move(cell));
    }
  }
  return out;
}

std::vector<Cell> LongerPauses::draft(std::uint32_t pause_ms) const {
  experiment::ExploreScope longer = context_.scope;
  longer.pause_ms = pause_ms;
  return draft_longer_pauses(explored_, longer, context_.workload, context_.observation);
}

std::vector<Cell> LongerPauses::draft_at(const std::vector<const Cell*>& shorter,
                                         std::uint32_t pause_ms) const {
  std::vector<Cell> out = draft(pause_ms);
  std::erase_if(out, [&](const Cell& cell) { return !has_aim_of(shorter, cell.rules.front()); });
  return out;
}

std::vector<Cell> LongerPauses::checked(std::vector<Cell> cells) const {
  return checked_cells(explored_, context_.workload, context_.observation, std::move(cells));
}

}  // namespace roulette::chaos::explore
