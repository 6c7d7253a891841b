// Whether a machine rests: it has had no payment to work on for a while, and speaks more rarely.
//
// Invariant: at rest it speaks at the multiples of kRestingBeat, so one awakening serves all that
// it has to say. Its beats tell that it rests, and its peers then bear a silence that is longer by
// as much as the beat is. Nothing that is safe depends on any of it.
#pragma once

#include <algorithm>

#include "common/base/time.h"

namespace roulette {

namespace limits {
inline constexpr Duration kRestAfter = seconds(1);           // without work on a payment
inline constexpr Duration kRestingBeat = milliseconds(200);  // heartbeats and pings from then on
}  // namespace limits

// The first multiple of `period` behind `now`.
[[nodiscard]] constexpr Instant next_multiple(Instant now, Duration period) {
  return {(now.us / period.us + 1) * period.us};
}

// How much longer than `beat`, which is that of one at work, somebody at rest says nothing.
[[nodiscard]] constexpr Duration longer_at_rest(Duration beat) {
  return std::max(limits::kRestingBeat - beat, Duration{});
}

class Rest {
 public:
  void worked(Instant now) { from_ = now + limits::kRestAfter; }
  [[nodiscard]] bool resting(Instant now) const { return now >= from_; }
  // When it speaks again, having spoken now.
  [[nodiscard]] Instant next(Instant now, Duration beat) const {
    if (!resting(now) || beat >= limits::kRestingBeat) return now + beat;
    return next_multiple(now, limits::kRestingBeat);
  }

 private:
  Instant from_;
};

}  // namespace roulette
