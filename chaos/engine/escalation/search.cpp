// See search.h.
#include "chaos/engine/escalation/search.h"

#include <algorithm>
#include <cstdlib>

#include "common/base/assert.h"

namespace roulette::chaos::engine::escalation {

StepSearch::StepSearch(const std::vector<Disturbance>& steps) {
  for (const Disturbance& step : steps) levels_.push_back(step.level);
  ROULETTE_ASSERT(!levels_.empty());
  first_.broken = static_cast<std::int64_t>(levels_.size());
  second_.broken = first_.broken;
}

void StepSearch::Pass::record(StepOutcome outcome) {
  if (outcome == StepOutcome::Broken) {
    broken = at;
    stride = 1;
    return;
  }
  held = at;
  stride = outcome == StepOutcome::WithMargin ? stride * 2 : 1;
}

// The last step that may be tried from here: one level above what held, no further.
std::int64_t StepSearch::ladder_limit(std::int64_t held) const {
  const auto size = static_cast<std::int64_t>(levels_.size());
  const int allowed = held < 0 ? 0 : static_cast<int>(levels_[static_cast<std::size_t>(held)]) + 1;
  std::int64_t last = std::max<std::int64_t>(held, 0);
  while (last + 1 < size &&
         static_cast<int>(levels_[static_cast<std::size_t>(last + 1)]) <= allowed)
    ++last;
  return last;
}

void StepSearch::aim(Pass& pass) const {
  if (pass.over()) return;
  const bool seen_broken = pass.broken < static_cast<std::int64_t>(levels_.size());
  // Between what held and what did not: back by half of it.
  const std::int64_t next = seen_broken ? (pass.held + pass.broken) / 2
                                        : pass.held + std::max<std::int64_t>(pass.stride, 1);
  pass.at = std::clamp(next, pass.held + 1, std::min(pass.broken - 1, ladder_limit(pass.held)));
}

// Once it is known to end within one step of the first pass, or not to.
bool StepSearch::second_is_over() const {
  return second_.over() || second_.held > first_.held + 1 || second_.broken < first_.held;
}

std::optional<StepSearch::Trial> StepSearch::next() const {
  if (!first_.over()) return Trial{static_cast<std::size_t>(first_.at), false};
  if (!second_is_over()) return Trial{static_cast<std::size_t>(second_.at), true};
  return std::nullopt;
}

void StepSearch::record(StepOutcome outcome) {
  if (!first_.over()) {
    first_.record(outcome);
    aim(first_);
    // The second pass begins where the first one ended, and looks next to it.
    if (first_.over()) second_.at = std::max<std::int64_t>(first_.held, 0);
    return;
  }
  second_.record(outcome);
  if (second_.over()) return;
  second_.at = outcome == StepOutcome::Broken ? second_.broken - 1 : second_.held + 1;
}

bool StepSearch::confirmed() const {
  return first_.over() && second_.over() && std::abs(first_.held - second_.held) <= 1;
}

std::optional<std::size_t> StepSearch::breaking_point() const {
  const std::int64_t held = std::min(first_.held, second_.held);
  if (!confirmed() || held < 0) return std::nullopt;
  return static_cast<std::size_t>(held);
}

bool StepSearch::reached_top() const {
  return breaking_point() == levels_.size() - 1;
}

}  // namespace roulette::chaos::engine::escalation
