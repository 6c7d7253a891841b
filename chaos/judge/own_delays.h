// How much of a span of time the tool or its machine took from the system under test.
//
// Invariant: where the records are coarse, a stall is never too short and a hold never too long. So
// a stall may put a missed deadline in doubt, but must not be subtracted to meet one. Records
// without `stalls` and `holds` have neither.
#pragma once

#include <cstdint>
#include <string_view>

#include "chaos/judge/time_search.h"

namespace roulette::chaos::judge {

// Waived if a run with a quorum ignored the machine's run queue. A member that seemed to refuse may
// then only have lacked a core.
inline constexpr char kStarvationClaim[] = "starvation-ruled-out";

class OwnDelays {
 public:
  explicit OwnDelays(const Events& events);

  // For how long the run's loop stood still or the machine was starved, at most.
  [[nodiscard]] std::int64_t stalled_us(const Interval& time) const;
  // For how long the run kept this back on purpose, at least. `what`: see record::OwnDelay.
  [[nodiscard]] std::int64_t held_us(std::string_view what, const Interval& time) const;

 private:
  TimeSpans<record::OwnDelay> stalls_, holds_;
};

}  // namespace roulette::chaos::judge
