// The time for which a fault kept a part of a user's system away. Implemented in own_system.cpp.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "chaos/judge/claim.h"
#include "chaos/judge/deadlines.h"

namespace roulette::chaos::judge {

// A part that was gone, and when it served again.
struct Absence {
  std::string part;
  std::int64_t gone_us = 0;
  std::optional<std::int64_t> back_us;
  std::optional<std::int64_t> returns_within_us;  // the file's objective
  std::string stays_away;                         // why whoever keeps it does not start it again
};

// What one absence adds to `parts-return`, as of `end_us`.
[[nodiscard]] Claim return_of(const Absence& absence, std::int64_t end_us,
                              const Deadlines& deadlines);

}  // namespace roulette::chaos::judge
