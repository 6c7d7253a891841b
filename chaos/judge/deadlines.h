// Who is to blame for a missed deadline: the system under test, or the tool and its machine.
//
// Invariant: a stall only ever turns a violation into a doubt. It is never subtracted to meet a
// deadline.
#pragma once

#include <cstdint>

#include "chaos/judge/own_delays.h"

namespace roulette::chaos::judge {

class Findings;

// A stall costs more than its length, because timeouts expire and work is repeated. So a machine
// that was starved for a quarter of the time explains any delay.
inline constexpr std::int64_t kCostOfStall = 4;
// An earlier stall leaves a backlog, and counts with its own length.
inline constexpr std::int64_t kBacklogUs = 30'000'000;

// Something was due within `time`, which ends when it happened or the run stopped watching.
struct MissedDeadline {
  Interval time;
  std::int64_t overrun_us = 0;
};

class Deadlines {
 public:
  Deadlines() : Deadlines(Events{}) {}
  explicit Deadlines(const Events& events);
  explicit Deadlines(const RunRecords& records) : Deadlines(records.log()) {}

  // Whether stalls of the machine can explain the overrun.
  [[nodiscard]] bool is_in_doubt(const MissedDeadline& missed) const;
  // For how long the run itself kept blocks, messages or system calls back, at least.
  [[nodiscard]] std::int64_t held_us(const Interval& time) const;
  // Reports a violation at that record, or a doubt. Only the first doubt is listed.
  void report(const MissedDeadline& missed, const At& at, Finding violation, Findings& out);

 private:
  OwnDelays delays_;
  std::int64_t load_began_us_;
  bool doubted_ = false;
};

// The doubt that takes the place of this violation.
[[nodiscard]] Finding missed_while_stalled(const Finding& violation);

}  // namespace roulette::chaos::judge
