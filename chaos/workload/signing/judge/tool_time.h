// How much of a span of time was the tool's doing, and not the signer's.
//
// Invariant: time that the run took on purpose is left out of a deadline. Time that it may have
// taken only puts a missed deadline in doubt.
#pragma once

#include <cstdint>
#include <vector>

#include "chaos/judge/own_delays.h"
#include "chaos/workload/signing/judge/quorum_timeline.h"

namespace roulette::chaos::workload::signing {

class ToolTime {
 public:
  ToolTime(const SigningHistory& history, const std::vector<Stretch>& timeline);

  // The length of an outage, without pauses of the machine and holds at a point.
  [[nodiscard]] std::int64_t counted_us(const judge::Interval& time) const;
  // The latency of a request, without those holds, and without the time for which the run itself
  // kept the quorum away.
  [[nodiscard]] std::int64_t latency_us(const judge::Interval& time) const;
  // The tool or its machine stalled, or the client kept its requests back.
  [[nodiscard]] std::int64_t doubtful_us(const judge::Interval& time) const;

 private:
  [[nodiscard]] std::int64_t held_us(const judge::Interval& time) const;

  const judge::Events& events_;
  judge::OwnDelays delays_;
  std::vector<judge::Interval> faults_, kept_down_;  // each in order, and without overlaps
};

}  // namespace roulette::chaos::workload::signing
