// The time for which a fault kept a part of a user's system away. Implemented in own_system.cpp.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "chaos/judge/deadlines.h"
#include "chaos/judge/finding.h"

namespace roulette::chaos::judge {

// A part that was gone, and when it served again.
struct Absence {
  std::string part;
  std::int64_t gone_us = 0;
  std::optional<std::int64_t> back_us;
  std::optional<std::int64_t> returns_within_us;  // the file's objective
  std::string stays_away;                         // why whoever keeps it does not start it again
};

// That it was back too late, or will not be started again, as of `end_us`; otherwise nothing.
[[nodiscard]] std::optional<Finding> overdue(const Absence& absence, std::int64_t end_us);
// Of one that is overdue: whether stalls of the machine can explain that.
[[nodiscard]] bool is_late_by_stalls(const Absence& absence, std::int64_t end_us,
                                     const Deadlines& deadlines);

}  // namespace roulette::chaos::judge
