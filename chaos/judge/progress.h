// Whether a system kept working after a deadline, so that no stall of the machine excuses the miss.
//
// Invariant: a correct system gets the whole of its time once more, because a stall may have made
// its first attempt time out. A burst of results is no progress over that time.
#pragma once

#include <cstdint>
#include <vector>

#include "chaos/judge/own_delays.h"

namespace roulette::chaos::judge {

inline constexpr std::int64_t kProgressSteps = 5;

// `results`: each from a request to its result, in the order of the requests. True if
// kProgressSteps of them follow each other within `overrun`, and are spread over `allowed_us`.
[[nodiscard]] bool shows_progress(const std::vector<Interval>& results, Interval overrun,
                                  std::int64_t allowed_us);

struct Exchange {
  Interval time;           // from a request to its answer
  bool is_futile = false;  // the system answered, and did not do its work
};

// `exchanges`: in the order of the requests. True if an unbroken row of futile exchanges shows
// progress, each within one step of `allowed_us`. One slow answer breaks the row, because one part
// may answer promptly while another part is starved.
[[nodiscard]] bool answers_in_vain(const std::vector<Exchange>& exchanges, Interval overrun,
                                   std::int64_t allowed_us);

}  // namespace roulette::chaos::judge
