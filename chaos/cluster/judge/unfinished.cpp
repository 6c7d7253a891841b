// See unfinished.h.
#include "chaos/cluster/judge/unfinished.h"

#include <algorithm>

#include "chaos/judge/deadlines.h"
#include "chaos/judge/time_search.h"

namespace roulette::chaos::cluster {
namespace {

constexpr std::int64_t kRecentSigningUs = 10'000'000;

// The last orders of the load are signed just after it, whether or not others are stuck.
bool was_still_signing(const History& history, const judge::Interval& wait) {
  const std::int64_t from_us = std::max(wait.from + kRecentSigningUs, wait.to - kRecentSigningUs);
  return !judge::events_between(history.events.aggregated, from_us, wait.to).empty();
}

}  // namespace

std::optional<judge::Finding> backlog_doubt(const History& history) {
  const judge::Phases phases = judge::phases_of(history.events);
  const Replica* replica = history.reference();
  if (!phases.drain || !phases.settle || replica == nullptr || history.lasting_quorum_loss())
    return std::nullopt;
  const auto count = std::ranges::count_if(replica->withdrawals, [](const WithdrawalRow& row) {
    return row.state != "settled" && row.state != "rejected";
  });
  const judge::Interval wait{*phases.drain, *phases.settle};
  if (count == 0 || !(was_still_signing(history, wait) ||
                      judge::Deadlines(history).is_in_doubt({wait, wait.to - wait.from})))
    return std::nullopt;
  return judge::Finding("backlog-at-end", {{"count", count}});
}

}  // namespace roulette::chaos::cluster
