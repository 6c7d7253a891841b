// See selection.h.
#include "chaos/explore/observe/selection.h"

#include <algorithm>
#include <cstdlib>
#include <functional>
#include <set>
#include <utility>

#include "chaos/base/stats/quantile.h"

namespace roulette::chaos::explore {
namespace {

using Traffic = std::map<std::string, PointTraffic>;
using Indexes = std::vector<std::size_t>;

constexpr std::int64_t kShortestPollUs = 20'000;
constexpr std::int64_t kPollJitterShare = 4;  // intervals differ by at most a quarter

// A place in each operation. Passes count from `from` on.
struct Anchor {
  std::string point;
  Indexes from;
  std::int64_t at_us = 0;
  bool unique = true;  // no operation passes it twice
};

// One way to divide the operations. Later ones add what earlier ones could not select.
struct Round {
  bool repeated_anchors;  // the first pass of a repeated point may be an anchor
  bool equal_parts;       // divide only where every operation has had equally many passes
  bool exact;             // most operations must agree on the occurrence
};

class Selector {
 public:
  Selector(const Recording& recording, const Traffic& traffic, const std::string& point,
           const Indexes& operations)
      : recording_(recording), traffic_(traffic), own_(traffic.at(point)), operations_(operations) {
    if (needs_anchors()) {
      for (const auto& [name, other] : traffic) {
        if (name != point) add_anchor(name, other);
      }
    }
    std::ranges::stable_sort(anchors_, {}, &Anchor::at_us);
    for (const std::size_t period : operations) {
      start_.from.push_back(recording.periods[period].begin);
      end_.from.push_back(recording.periods[period].end);
      varies_ = varies_ || own_.caused[period].size() != own_.caused[operations.front()].size();
    }
  }

  std::vector<Selection> select() {
    if (!needs_anchors()) {
      add_part(start_, end_, false);
      return selected_;
    }
    if (!own_.background) {
      if (varies_) divide({false, false, false});
      divide({false, true, false});
      return selected_;
    }
    for (const Round& round :
         {Round{false, false, true}, Round{true, false, true}, Round{true, false, false}})
      divide(round);
    return selected_;
  }

 private:
  static bool is_unique(const PointTraffic& traffic) {
    return std::ranges::all_of(traffic.counted, [](const Indexes& one) { return one.size() <= 1; });
  }

  [[nodiscard]] bool needs_anchors() const {
    return !is_unique(own_) || own_.background || own_.in_status;
  }

  void add_anchor(const std::string& name, const PointTraffic& traffic) {
    if (traffic.background || traffic.in_status || traffic.split) return;
    Indexes firsts;
    for (const std::size_t period : operations_) {
      if (traffic.counted[period].empty()) return;
      firsts.push_back(traffic.counted[period].front());
    }
    Anchor anchor{name, firsts, typical_us(recording_, firsts), is_unique(traffic)};
    for (std::size_t& index : anchor.from) ++index;
    anchors_.push_back(std::move(anchor));
  }

  static Indexes between(const Indexes& passes, std::size_t from, std::size_t until) {
    return {std::ranges::lower_bound(passes, from), std::ranges::lower_bound(passes, until)};
  }

  static std::int64_t count_between(const Indexes& passes, std::size_t from, std::size_t until) {
    return std::ranges::lower_bound(passes, until) - std::ranges::lower_bound(passes, from);
  }

  [[nodiscard]] PassLists caused_between(const Anchor& from, const Anchor& until) const {
    PassLists lists;
    for (std::size_t n = 0; n < operations_.size(); ++n)
      lists.push_back(between(own_.caused[operations_[n]], from.from[n], until.from[n]));
    return lists;
  }

  void divide(const Round& round) {
    const Anchor* from = &start_;
    for (const Anchor& next : anchors_) {
      if ((!next.unique && !round.repeated_anchors) ||
          !std::ranges::equal(from->from, next.from, std::less{}))
        continue;
      const PassLists lists = caused_between(*from, next);
      const auto differs = [&](const Indexes& one) { return one.size() != lists.front().size(); };
      if (round.equal_parts && std::ranges::any_of(lists, differs)) continue;
      add_part(*from, next, round.exact);
      from = &next;
    }
    add_part(*from, end_, round.exact);
  }

  [[nodiscard]] bool holds_in_most(std::size_t count) const {
    return 2 * count > operations_.size();
  }

  // The third and further passes of a poll, which come at equal intervals.
  [[nodiscard]] bool repeats_poll(const PassLists& lists, std::size_t place) const {
    if (!varies_ || place < 2) return false;
    return holds_in_most(static_cast<std::size_t>(std::ranges::count_if(lists, [&](auto& list) {
      if (place >= list.size()) return false;
      const auto at = [&](std::size_t back) { return recording_.passes[list[place - back]].at_us; };
      const std::int64_t interval = at(0) - at(1);
      return !recording_.passes[list[place]].irreversible && interval >= kShortestPollUs &&
             std::abs(interval - (at(1) - at(2))) * kPollJitterShare <= interval;
    })));
  }

  // A further pass of the background, with no step of the operation's own since the one before it.
  [[nodiscard]] bool repeats_background(const PassLists& lists, std::size_t place) const {
    if (!own_.background || own_.opaque || place == 0) return false;
    const auto follows_step = [&](const Indexes& list) {
      if (place >= list.size()) return false;
      for (std::size_t i = list[place - 1] + 1; i < list[place]; ++i) {
        const auto other = traffic_.find(recording_.passes[i].point);
        if (other != traffic_.end() && !other->second.background) return true;
      }
      return false;
    };
    return !holds_in_most(static_cast<std::size_t>(std::ranges::count_if(lists, follows_step)));
  }

  // The most frequent value, else the median; and how many have it.
  static std::pair<std::uint32_t, std::size_t> usual(const std::vector<std::int64_t>& values) {
    std::int64_t best = stats::quantile(values, 0.5);
    for (const std::int64_t value : values) {
      if (std::ranges::count(values, value) > std::ranges::count(values, best)) best = value;
    }
    return {static_cast<std::uint32_t>(best),
            static_cast<std::size_t>(std::ranges::count(values, best))};
  }

  // A pass of the background is recognised by its timing, which may fail in some operations.
  [[nodiscard]] bool is_common(std::size_t count) const {
    return own_.background ? holds_in_most(count) : count == operations_.size();
  }

  void add_part(const Anchor& from, const Anchor& until, bool exact) {
    const PassLists lists = caused_between(from, until);
    for (std::size_t place = 0;; ++place) {
      Selection selection{{}, from.point};
      std::vector<std::int64_t> firsts;
      std::vector<std::int64_t> lasts;
      std::size_t known = 0;
      for (std::size_t n = 0; n < lists.size(); ++n) {
        if (place >= lists[n].size()) continue;
        const std::size_t index = selection.passes.emplace_back(lists[n][place]);
        const Indexes& counted = own_.counted[operations_[n]];
        firsts.push_back(count_between(counted, from.from[n], index + 1));
        // An anchor is held before its call, so an `after` point still counts that call.
        const std::size_t first = from.point.empty() ? from.from[n] : from.from[n] - 1;
        lasts.push_back(count_between(counted, first, recording_.passes[index].last + 1));
        known += taken_.count(index);
      }
      if (!is_common(firsts.size())) return;
      const auto [occurrence, agreeing] = usual(firsts);
      if (2 * known >= firsts.size() || (exact && !holds_in_most(agreeing))) continue;
      taken_.insert(selection.passes.begin(), selection.passes.end());
      selection.occurrence = occurrence;
      selection.last_occurrence = usual(lasts).first;
      if (repeats_poll(lists, place) || repeats_background(lists, place)) continue;
      if (triggers_.emplace(from.point, occurrence).second)
        selected_.push_back(std::move(selection));
    }
  }

  const Recording& recording_;
  const Traffic& traffic_;
  const PointTraffic& own_;
  const Indexes& operations_;
  std::vector<Anchor> anchors_;
  Anchor start_, end_;
  bool varies_ = false;  // operations pass the point a different number of times
  std::set<std::size_t> taken_;
  std::set<std::pair<std::string, std::uint32_t>> triggers_;
  std::vector<Selection> selected_;
};

}  // namespace

std::int64_t typical_us(const Recording& recording, const Indexes& passes) {
  std::vector<std::int64_t> times;
  for (const std::size_t index : passes) {
    const Pass& pass = recording.passes[index];
    times.push_back(pass.at_us - recording.periods[pass.period].from_us);
  }
  return stats::quantile(std::move(times), 0.5);
}

std::vector<Selection> select_passes(const Recording& recording, const Traffic& traffic,
                                     const std::string& point, const Indexes& operations) {
  return Selector(recording, traffic, point, operations).select();
}

}  // namespace roulette::chaos::explore
