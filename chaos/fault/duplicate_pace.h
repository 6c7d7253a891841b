// When the fault `duplicate` sends its next operation, and when it ends.
//
// Invariant: it does not count before its third operation. The first opens connections, the second
// uses new ones, and only the third races on open ones, which gives the smallest gap.
#pragma once

#include <cstddef>
#include <cstdint>

#include "common/base/time.h"

namespace roulette::chaos::fault {

// Blocks are held meanwhile, and a wallet can chain only 25 unconfirmed payments.
inline constexpr std::size_t kRacedOperations = 6, kFewestRacedOperations = 3;
inline constexpr Duration kUsualRace = seconds(15);
inline constexpr Duration kLongestRace = seconds(40);  // a run waits 60 s for the end of a fault
// For answers; then the next operation does not wait. The third needs the connections of the first.
inline constexpr Duration kLongestRaceRound = milliseconds(500), kLongestRaceWarmUp = seconds(5);

struct RaceProgress {
  std::size_t started = 0, open = 0;  // operations
  Duration elapsed = {}, since_last_start = {};
  bool saturated = false;  // a further operation could miss its deadline by the run's own doing
};

enum class RaceStep : std::uint8_t { Wait, Start, End, EndTooEarly };

[[nodiscard]] inline RaceStep next_race_step(const RaceProgress& race) {
  const bool warms_up = race.started + 1 == kFewestRacedOperations;
  const bool round_is_over =
      race.open == 0 ||
      race.since_last_start >= (warms_up ? kLongestRaceWarmUp : kLongestRaceRound);
  if (race.started < kFewestRacedOperations) {
    if (race.elapsed >= kLongestRace) return RaceStep::EndTooEarly;
  } else if (race.elapsed >= kUsualRace && round_is_over) {
    return RaceStep::End;
  }
  if (race.started == kRacedOperations) return race.open == 0 ? RaceStep::End : RaceStep::Wait;
  const bool has_room = race.started == 0 || !race.saturated;
  return has_room && round_is_over ? RaceStep::Start : RaceStep::Wait;
}

}  // namespace roulette::chaos::fault
