// See deadlines.h.
#include "chaos/judge/deadlines.h"

#include <algorithm>
#include <utility>

#include "chaos/judge/checker.h"

namespace roulette::chaos::judge {

Deadlines::Deadlines(const Events& events)
    : delays_(events), load_began_us_(phases_of(events).baseline.value_or(0)) {}

// The tool blocks its own loop while it starts a system, which delays no operation.
bool Deadlines::is_in_doubt(const MissedDeadline& missed) const {
  const auto stalled_us = [this](std::int64_t from_us, std::int64_t to_us) {
    from_us = std::max(from_us, load_began_us_);
    return from_us < to_us ? delays_.stalled_us({from_us, to_us}) : 0;
  };
  const auto [from_us, to_us] = missed.time;
  const std::int64_t cost_us =
      kCostOfStall * stalled_us(from_us, to_us) + stalled_us(from_us - kBacklogUs, from_us);
  return cost_us > 0 && cost_us >= missed.overrun_us;
}

// Holds of different things overlap, so only the longest is certain.
std::int64_t Deadlines::held_us(const Interval& time) const {
  using record::OwnDelay;
  return std::max({delays_.held_us(OwnDelay::kBlocks, time),
                   delays_.held_us(OwnDelay::kMessage, time),
                   delays_.held_us(OwnDelay::kCall, time)});
}

void Deadlines::report(const MissedDeadline& missed, const At& at, Finding violation,
                       Findings& out) {
  if (!is_in_doubt(missed)) return out.violation(at, std::move(violation));
  if (!std::exchange(doubted_, true)) out.inconclusive(missed_while_stalled(violation));
}

// Not as a cause, whose remedy would blame the system.
Finding missed_while_stalled(const Finding& violation) {
  Finding out("missed-while-stalled", {{"missed", violation.code}});
  out.arguments.insert(violation.arguments.begin(), violation.arguments.end());
  return out;
}

}  // namespace roulette::chaos::judge
