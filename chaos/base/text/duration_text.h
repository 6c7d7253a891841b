// A length of time for people.
#pragma once

#include <algorithm>
#include <cmath>
#include <string>

#include "common/base/strings.h"

namespace roulette::chaos::inline base {

// "42 s", "3 min 05 s", "2 h 10 min".
[[nodiscard]] inline std::string duration_text(double seconds) {
  const long s = std::lround(std::max(0.0, seconds));
  if (s < 60) return formatted("%ld s", s);
  if (s < 3600) return formatted("%ld min %02ld s", s / 60, s % 60);
  return formatted("%ld h %02ld min", s / 3600, s / 60 % 60);
}

}  // namespace roulette::chaos::inline base
