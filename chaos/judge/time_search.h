// Searches by time, so that judging a run does not cost its faults times its records.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "chaos/judge/run_records.h"

namespace roulette::chaos::judge {

// The events from `from_us` to `to_us`, both included. Every list of events is sorted by time.
template <class List>
[[nodiscard]] auto events_between(const List& events, std::int64_t from_us, std::int64_t to_us) {
  using Event = typename List::value_type;
  const auto first = std::ranges::lower_bound(events, from_us, {}, &Event::t_us);
  return std::span<const Event>(
      first, std::ranges::upper_bound(first, events.end(), to_us, {}, &Event::t_us));
}

// Of intervals that are sorted and do not overlap: those that end at `t_us` or later.
[[nodiscard]] inline std::span<const Interval> ending_from(const std::vector<Interval>& sorted,
                                                           std::int64_t t_us) {
  return {std::ranges::lower_bound(sorted, t_us, {}, &Interval::to), sorted.end()};
}

[[nodiscard]] inline bool one_contains(const std::vector<Interval>& sorted, std::int64_t from_us,
                                       std::int64_t to_us) {
  const std::span<const Interval> later = ending_from(sorted, to_us);
  return !later.empty() && later.front().from <= from_us;
}

// Values with intervals that may overlap.
template <class Value>
class TimeSpans {
 public:
  using Entry = std::pair<Interval, Value>;

  TimeSpans() = default;
  explicit TimeSpans(std::vector<Entry> entries) : entries_(std::move(entries)) {
    std::ranges::stable_sort(entries_, {}, [](const Entry& entry) { return entry.first.from; });
    for (const auto& [time, value] : entries_)
      latest_end_.push_back(latest_end_.empty() ? time.to : std::max(latest_end_.back(), time.to));
  }

  // Those that end at `from_us` or later and begin at `to_us` or earlier.
  [[nodiscard]] std::vector<const Value*> touching(std::int64_t from_us, std::int64_t to_us) const {
    std::vector<const Value*> out;
    auto next =
        entries_.begin() + (std::ranges::lower_bound(latest_end_, from_us) - latest_end_.begin());
    for (; next != entries_.end() && next->first.from <= to_us; ++next) {
      if (next->first.to >= from_us) out.push_back(&next->second);
    }
    return out;
  }

 private:
  std::vector<Entry> entries_;
  std::vector<std::int64_t> latest_end_;  // of the entries up to each one
};

[[nodiscard]] inline TimeSpans<MachinePause> pauses_of(const Events& events) {
  std::vector<TimeSpans<MachinePause>::Entry> entries;
  for (const MachinePause& pause : events.machine_pauses)
    entries.emplace_back(Interval{pause.from_us, pause.to_us}, pause);
  return TimeSpans<MachinePause>(std::move(entries));
}

}  // namespace roulette::chaos::judge
