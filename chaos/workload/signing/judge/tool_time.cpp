// See tool_time.h.
#include "chaos/workload/signing/judge/tool_time.h"

#include <algorithm>
#include <utility>

#include "chaos/judge/own_system.h"
#include "chaos/workload/signing/signing_lines.h"

namespace roulette::chaos::workload::signing {
namespace {

// The pieces of `time` that lie within these intervals.
std::vector<judge::Interval> pieces_within(const std::vector<judge::Interval>& sorted,
                                           const judge::Interval& time) {
  std::vector<judge::Interval> out;
  for (const judge::Interval& one : judge::ending_from(sorted, time.from)) {
    if (one.from >= time.to) break;
    out.push_back({std::max(one.from, time.from), std::min(one.to, time.to)});
  }
  return out;
}

// A part's own start, from the restart until it is ready, is not the run's doing.
std::vector<judge::Interval> times_kept_down(const SigningHistory& history,
                                             const std::vector<Stretch>& timeline) {
  std::vector<judge::Interval> kept, out;
  for (const judge::FaultRecord& fault : history.faults) {
    if (takes_part_down(fault) && (fault.restarted_us || judge::stays_down(fault)))
      kept.push_back(
          {fault.sent_us, std::max(fault.sent_us, fault.restarted_us.value_or(judge::kForever))});
  }
  kept = united(std::move(kept));
  for (const Stretch& stretch : timeline) {
    if (has_quorum_in(history.plan().quorum, stretch)) continue;
    for (const judge::Interval& piece : pieces_within(kept, stretch.time)) out.push_back(piece);
  }
  return out;
}

}  // namespace

ToolTime::ToolTime(const SigningHistory& history, const std::vector<Stretch>& timeline)
    : events_(history.events),
      delays_(history.events),
      faults_(fault_times(history)),
      kept_down_(times_kept_down(history, timeline)) {}

// A hold during a fault is that fault: a delayed message, or a pause at a system call.
std::int64_t ToolTime::held_us(const judge::Interval& time) const {
  std::vector<judge::Interval> faults = pieces_within(faults_, time);
  faults.push_back({time.to, time.to});
  std::int64_t out = 0, from_us = time.from;
  for (const judge::Interval& fault : faults) {
    const judge::Interval between{from_us, fault.from};
    out += std::max(delays_.held_us(record::OwnDelay::kMessage, between),
                    delays_.held_us(record::OwnDelay::kCall, between));
    from_us = fault.to;
  }
  return out;
}

std::int64_t ToolTime::counted_us(const judge::Interval& time) const {
  return time.to - time.from - std::max(paused_us(events_, time), held_us(time));
}

std::int64_t ToolTime::latency_us(const judge::Interval& time) const {
  std::int64_t out = time.to - time.from - held_us(time);
  for (const judge::Interval& piece : pieces_within(kept_down_, time)) out -= piece.to - piece.from;
  return out;
}

std::int64_t ToolTime::doubtful_us(const judge::Interval& time) const {
  return delays_.stalled_us(time) + delays_.held_us(kHeldRequests, time) +
         delays_.held_us(kHeldForGap, time);
}

}  // namespace roulette::chaos::workload::signing
