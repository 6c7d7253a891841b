// Allows a burst of events, and after it one per interval.
#pragma once

#include <algorithm>
#include <cstdint>

#include "common/base/time.h"

namespace roulette {

class RateLimit {
 public:
  constexpr RateLimit(std::int64_t burst, Duration interval)
      : interval_(interval), credit_(interval * (burst - 1)) {}

  [[nodiscard]] bool allows(Instant now) const { return paid_until_ <= now + credit_; }
  void count(Instant now) { paid_until_ = std::max(paid_until_, now) + interval_; }

 private:
  Duration interval_, credit_;
  Instant paid_until_{};
};

}  // namespace roulette
