// How much of the load is sent to a signer that answers 429.
//
// Invariant: no wait is longer than half of `outage_ms`, so the run causes no missed objective, and
// still sees the outage of a signer that answers nothing else. The caller passes the time.
#pragma once

#include <algorithm>
#include <cstdint>

#include "common/base/time.h"

namespace roulette::chaos::workload::signing {

class BackPressure {
 public:
  explicit BackPressure(Duration outage_limit) : longest_wait_{outage_limit.us / 2} {}

  // Halves the load, once a second at most. Returns how long the request waits for its retry.
  Duration note_rejection(Duration retry_after, Instant now) {
    if (now >= next_cut_) {
      percent_ = std::max<std::int64_t>(1, percent_ / 2);
      next_cut_ = now + kStep;
    }
    next_rise_ = now + kStep;
    held_until_ = std::max(held_until_, now + std::min(retry_after, longest_wait_));
    return std::min(std::max(retry_after, kStep), longest_wait_);
  }
  // Raises it by a quarter after each second without a 429.
  void note_signature(Instant now) {
    if (now < next_rise_) return;
    percent_ = std::min<std::int64_t>(100, percent_ + percent_ / 4 + 1);
    next_rise_ = now + kStep;
  }
  // For each turn of the load.
  [[nodiscard]] bool admit(Instant now) {
    if (holds(now)) return false;
    credit_ += percent_;
    if (credit_ < 100 && now < admitted_ + longest_wait_) return false;
    credit_ = std::max<std::int64_t>(0, credit_ - 100);
    admitted_ = now;
    return true;
  }
  [[nodiscard]] bool holds(Instant now) const { return now < held_until_; }
  [[nodiscard]] std::int64_t percent() const { return percent_; }

 private:
  static constexpr Duration kStep = seconds(1);
  Duration longest_wait_;
  std::int64_t percent_ = 100, credit_ = 0;
  Instant next_cut_{}, next_rise_{}, held_until_{}, admitted_{};
};

}  // namespace roulette::chaos::workload::signing
