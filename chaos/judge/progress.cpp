// See progress.h.
#include "chaos/judge/progress.h"

#include <algorithm>

namespace roulette::chaos::judge {

bool shows_progress(const std::vector<Interval>& results, Interval overrun,
                    std::int64_t allowed_us) {
  std::int64_t steps = 0;
  for (const Interval& result : results) {
    const std::int64_t next_us = std::max(result.to, result.from + allowed_us / kProgressSteps);
    if (result.from < overrun.from || next_us > overrun.to) continue;
    if (++steps == kProgressSteps) return true;
    overrun.from = next_us;
  }
  return false;
}

}  // namespace roulette::chaos::judge
