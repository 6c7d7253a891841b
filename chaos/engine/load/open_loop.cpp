// See open_loop.h.
#include "chaos/engine/load/open_loop.h"

#include <algorithm>
#include <utility>

namespace roulette::chaos::engine {

Instant OpenLoop::due(std::uint64_t number) const {
  const double after_us = static_cast<double>(number) * 1e6 / rate_per_s_;
  return began_ + microseconds(static_cast<std::int64_t>(after_us));
}

Instant OpenLoop::take(Instant now) {
  const Instant intended = due(next_++);
  const Duration delay = now - intended;
  if (delay > kLateTurn) {
    if (late_.turns++ == 0) {
      late_since_ = now;
      late_.blocked = blocked_;
    }
    late_.longest = std::max(late_.longest, delay);
  }
  if (next_due() > now) blocked_ = false;
  return intended;
}

SkippedTurns OpenLoop::skip(Instant until) {
  SkippedTurns skipped{0, next_due(), next_due()};
  for (; next_due() < until; ++next_) {
    ++skipped.turns;
    skipped.last = next_due();
  }
  return skipped;
}

std::optional<LateTurns> OpenLoop::report(Instant now, bool last) {
  const bool continues = !last && late_.blocked == blocked_ && now < late_since_ + seconds(1);
  if (late_.turns == 0 || continues) return std::nullopt;
  return std::exchange(late_, {});
}

}  // namespace roulette::chaos::engine
