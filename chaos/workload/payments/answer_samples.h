// Samples how the node answered after each fault. That shows whether the victim was the node.
//
// Invariant: the answers of a fault end with the first question that fails, because a supervisor
// may restart the node unnoticed. Apart from slow ones, their number grows with the logarithm of
// the time. A fault has at most one silence, and only if the node had answered until then. It has
// no clock.
#pragma once

#include <cstdint>
#include <optional>

#include "chaos/judge/witness_replies.h"

namespace roulette::chaos::workload::payments {

class AnswerSamples {
 public:
  void note_fault(std::int64_t now_us) { next_us_ = fault_us_.emplace(now_us); }
  void note_question(const judge::Interval& time, bool was_answered) {
    if (fault_us_ && time.from - *fault_us_ > kLongestUs) fault_us_.reset();
    was_answered ? note_answer(time) : note_failure(time);
    last_was_answered_ = was_answered;
  }
  [[nodiscard]] const judge::WitnessReplies& samples() const { return samples_; }

 private:
  static constexpr std::int64_t kLongestUs = 60'000'000;

  void note_answer(const judge::Interval& time) {
    in_silence_ = false;
    if (!fault_us_ || time.to < *fault_us_) return;
    if (time.from < next_us_ && time.to - time.from < judge::kLeastWaitUs) return;
    samples_.answers.push_back(time);
    next_us_ = time.to + (time.to - *fault_us_) / 4;
  }
  void note_failure(const judge::Interval& time) {
    const bool follows_fault = fault_us_ && time.to >= *fault_us_;
    if (follows_fault && last_was_answered_) {
      samples_.silences.push_back(time);
      in_silence_ = true;
    }
    if (in_silence_) samples_.silences.back().to = time.to;
    if (follows_fault) fault_us_.reset();
  }

  std::optional<std::int64_t> fault_us_;
  std::int64_t next_us_ = 0;
  bool last_was_answered_ = false, in_silence_ = false;
  judge::WitnessReplies samples_;
};

}  // namespace roulette::chaos::workload::payments
