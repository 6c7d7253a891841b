// See progress.h.
#include "chaos/judge/progress.h"

#include <algorithm>
#include <utility>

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

bool answers_in_vain(const std::vector<Exchange>& exchanges, Interval overrun,
                     std::int64_t allowed_us) {
  std::vector<Interval> row;
  for (const auto& [time, is_futile] : exchanges) {
    if (time.from >= overrun.to) break;
    if (is_futile && time.to - time.from <= allowed_us / kProgressSteps)
      row.push_back(time);
    else if (shows_progress(std::exchange(row, {}), {overrun.from, time.from}, allowed_us))
      return true;
  }
  return shows_progress(row, overrun, allowed_us);
}

}  // namespace roulette::chaos::judge
