// Samples the node's answers after each fault. They show that the victim was not the node.
//
// Invariant: the samples of a fault end with the first question that fails, because a supervisor
// may restart the node unnoticed. Their number grows with the logarithm of the time. It has no
// clock.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "chaos/workload/payments/judge/who_was_paid.h"

namespace roulette::chaos::workload::payments {

class AnswerSamples {
 public:
  void note_fault(std::int64_t now_us) { next_us_ = fault_us_.emplace(now_us); }
  void note_question(const judge::Interval& time, bool was_answered) {
    if (!fault_us_ || time.from < *fault_us_) return;
    if (!was_answered || time.from - *fault_us_ > kLongestUs) return fault_us_.reset();
    if (time.from < next_us_) return;
    samples_.push_back(time);
    next_us_ = time.to + (time.to - *fault_us_) / 4;
  }
  [[nodiscard]] const std::vector<judge::Interval>& samples() const { return samples_; }

 private:
  static constexpr std::int64_t kLongestUs = 60'000'000;

  std::optional<std::int64_t> fault_us_;
  std::int64_t next_us_ = 0;
  std::vector<judge::Interval> samples_;
};

}  // namespace roulette::chaos::workload::payments
