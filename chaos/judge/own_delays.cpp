// See own_delays.h.
#include "chaos/judge/own_delays.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace roulette::chaos::judge {
namespace {

using record::OwnDelay;

TimeSpans<OwnDelay> delays_by_time(const std::vector<OwnDelay>& delays) {
  std::vector<TimeSpans<OwnDelay>::Entry> entries;
  entries.reserve(delays.size());
  for (const OwnDelay& one : delays) entries.emplace_back(Interval{one.from_us, one.to_us}, one);
  return TimeSpans<OwnDelay>(std::move(entries));
}

std::int64_t delay_within_us(const OwnDelay& delay, const Interval& time) {
  const std::int64_t from_us = std::max(delay.from_us, time.from);
  return std::max(from_us, std::min(delay.to_us, time.to)) - from_us;
}

}  // namespace

OwnDelays::OwnDelays(const Events& events)
    : stalls_(delays_by_time(events.stalls)), holds_(delays_by_time(events.holds)) {}

// Stalls of different causes may overlap. Together they last no longer than the time that they
// cover.
std::int64_t OwnDelays::stalled_us(const Interval& time) const {
  std::int64_t lost_us = 0, covered_us = 0;
  Interval rest = time;
  for (const OwnDelay* stall : stalls_.touching(time.from, time.to)) {
    covered_us += delay_within_us(*stall, rest);
    rest.from = std::max(rest.from, stall->to_us);
    lost_us += std::min({stall->lost_us, delay_within_us(*stall, time), covered_us - lost_us});
  }
  return lost_us;
}

std::int64_t OwnDelays::held_us(std::string_view what, const Interval& time) const {
  std::int64_t sum_us = 0;
  Interval rest = time;
  for (const OwnDelay* hold : holds_.touching(time.from, time.to)) {
    if (hold->cause != what) continue;
    const std::int64_t length_us = hold->to_us - hold->from_us;
    const std::int64_t free_us = length_us - std::min(length_us, hold->lost_us);
    sum_us += std::max<std::int64_t>(0, delay_within_us(*hold, rest) - free_us);
    rest.from = std::max(rest.from, hold->to_us);
  }
  return sum_us;
}

}  // namespace roulette::chaos::judge
