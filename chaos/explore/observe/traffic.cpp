// See traffic.h.
#include "chaos/explore/observe/traffic.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

namespace roulette::chaos::explore {
namespace {

using Traffic = std::map<std::string, PointTraffic>;
using Indexes = std::vector<std::size_t>;

constexpr std::int64_t kLongestReactionUs = 100'000;
constexpr std::int64_t kLongestBurstGapUs = 250'000;
// A reaction takes at most this share of the time between two passes of an idle system.
constexpr std::int64_t kReactionShare = 8;
constexpr std::int64_t kFollowerShare = 4;

// Passed during the questions about every operation, or at no other time. What is passed during
// only a few of them is there by chance.
std::set<std::string> status_points(const Recording& recording) {
  std::map<std::string, std::set<std::size_t>> asked;
  std::set<std::string> otherwise;
  for (const Pass& pass : recording.passes) {
    if (pass.in_status)
      asked[pass.point].insert(pass.period);
    else
      otherwise.insert(pass.point);
  }
  const auto operations = std::ranges::count(recording.periods, false, &Period::idle);
  std::set<std::string> points;
  for (const auto& [point, periods] : asked) {
    if (std::ssize(periods) == operations || !otherwise.contains(point)) points.insert(point);
  }
  return points;
}

bool is_opaque(const Pass& pass) {
  const std::string name = pass.point.substr(pass.via.size() + 1);
  return pass.call == "send" || name.starts_with("tcp.") || name.starts_with("tls.") ||
         name.starts_with("ws.");
}

Traffic list_passes(const Recording& recording) {
  Traffic traffic;
  const PassLists empty(recording.periods.size());
  for (const Pass& pass : recording.passes) {
    if (!pass.point.empty() && !traffic.contains(pass.point))
      traffic[pass.point] = {.counted = empty,
                             .named = empty,
                             .caused = empty,
                             .opaque = is_opaque(pass),
                             .split = pass.split.has_value(),
                             .trigger_point = pass.trigger_point()};
  }
  const std::set<std::string> of_status = status_points(recording);
  for (std::size_t i = 0; i < recording.passes.size(); ++i) {
    const Pass& pass = recording.passes[i];
    const bool is_question = pass.in_status && of_status.contains(pass.point);
    for (const std::string& point : pass.counts) {
      const auto found = traffic.find(point);
      if (found == traffic.end()) continue;
      PointTraffic& one = found->second;
      one.in_status = one.in_status || is_question;
      if (is_question) continue;
      one.background = one.background || recording.periods[pass.period].idle;
      one.counted[pass.period].push_back(i);
      if (point == pass.point && !pass.continues) one.named[pass.period].push_back(i);
    }
  }
  return traffic;
}

// The passes of the same period that may have made a pass happen.
struct Before {
  std::optional<std::size_t> on_link;  // the last message on its connection
  std::optional<std::size_t> at_part;  // the last pass at the part that acts now
};

std::vector<Before> passes_before(const Recording& recording, const std::set<std::size_t>& named) {
  std::vector<Before> all(recording.passes.size());
  for (const Period& period : recording.periods) {
    std::map<std::pair<std::string, std::int64_t>, std::optional<std::size_t>> links;
    std::map<std::string, std::optional<std::size_t>> parts;
    for (std::size_t i = period.begin; i < period.end; ++i) {
      if (!named.contains(i)) continue;
      const Pass& pass = recording.passes[i];
      const std::string& server = pass.receiver.empty() ? pass.via : pass.receiver;
      all[i].at_part = parts[pass.kind == StepKind::Answer ? server : pass.sender];
      if (!pass.is_call()) all[i].on_link = std::exchange(links[{pass.via, pass.link}], i);
      parts[pass.kind == StepKind::Answer ? pass.sender : server] = i;
      if (pass.is_call()) parts[pass.via] = i;
    }
  }
  return all;
}

// How a point behaves while the system is idle. A heartbeat is started by a timer. A COMMIT or an
// fsync follows something, and belongs to an operation whenever that does.
struct Habit {
  std::int64_t interval_us = 0;  // the mean; 0: it is not passed
  bool follows_link = false, follows_part = false;
  bool steady = false;  // it is passed in more than one idle period
};

Habit habit_of(const Recording& recording, const PointTraffic& traffic,
               const std::vector<Before>& before) {
  Indexes passes;
  std::int64_t idle_us = 0;
  for (std::size_t index = 0; index < recording.periods.size(); ++index) {
    const Period& period = recording.periods[index];
    if (!period.idle) continue;
    idle_us += period.until_us - period.from_us;
    passes.insert(passes.end(), traffic.named[index].begin(), traffic.named[index].end());
  }
  if (passes.empty()) return {};
  const std::int64_t interval_us = std::max<std::int64_t>(idle_us / std::ssize(passes), 1);
  const auto follows = [&](std::optional<std::size_t> Before::*which) {
    return 2 * std::ranges::count_if(passes,
                                     [&](std::size_t i) {
                                       const std::optional<std::size_t>& other = before[i].*which;
                                       return other && recording.passes[i].at_us -
                                                               recording.passes[*other].at_us <=
                                                           interval_us / kFollowerShare;
                                     }) >
           std::ssize(passes);
  };
  return {interval_us, follows(&Before::on_link), follows(&Before::at_part),
          recording.passes[passes.front()].period != recording.passes[passes.back()].period};
}

// Operations pass it at least twice as often as an idle system would in the same time.
bool is_mostly_caused(const Recording& recording, const PointTraffic& traffic, const Habit& habit) {
  std::int64_t passes = 0;
  std::int64_t time_us = 0;
  for (std::size_t index = 0; index < recording.periods.size(); ++index) {
    const Period& period = recording.periods[index];
    if (period.idle) continue;
    passes += std::ssize(traffic.named[index]);
    time_us += period.until_us - period.from_us;
  }
  return passes * habit.interval_us >= 2 * time_us;
}

std::vector<Indexes> bursts_of(const Recording& recording, const Indexes& passes,
                               std::int64_t gap_us) {
  std::vector<Indexes> bursts;
  for (const std::size_t i : passes) {
    if (bursts.empty() ||
        recording.passes[i].at_us - recording.passes[bursts.back().back()].at_us > gap_us)
      bursts.emplace_back();
    bursts.back().push_back(i);
  }
  return bursts;
}

// Where one name covers all traffic, as with TLS, an operation shows only as a longer burst.
void add_long_bursts(const Recording& recording, const PointTraffic& traffic, std::int64_t gap_us,
                     std::set<std::size_t>& certain) {
  constexpr std::size_t kLeastExcess = 2;
  std::size_t usual = 0;
  std::vector<Indexes> others;
  for (std::size_t index = 0; index < recording.periods.size(); ++index) {
    for (Indexes& burst : bursts_of(recording, traffic.named[index], gap_us)) {
      if (recording.periods[index].idle)
        usual = std::max(usual, burst.size());
      else
        others.push_back(std::move(burst));
    }
  }
  for (const Indexes& burst : others) {
    if (burst.size() >= usual + kLeastExcess) certain.insert(burst.begin(), burst.end());
  }
}

// Whether a pass of the background is a reaction to one of `caused`, or to the request itself.
bool reacts(const Recording& recording, std::size_t index, const Habit& habit, const Before& before,
            const std::set<std::size_t>& caused) {
  const Pass& pass = recording.passes[index];
  const std::int64_t reaction_us = std::min(habit.interval_us / kReactionShare, kLongestReactionUs);
  const auto follows = [&](const std::optional<std::size_t>& other, bool by_habit) {
    return other && caused.contains(*other) &&
           (by_habit || pass.at_us - recording.passes[*other].at_us <= reaction_us);
  };
  if (pass.kind == StepKind::Answer && before.on_link &&
      recording.passes[*before.on_link].kind == StepKind::Request)
    return follows(before.on_link, true);
  const bool is_first = !before.at_part && pass.kind != StepKind::Answer &&
                        pass.at_us - recording.periods[pass.period].from_us <= reaction_us;
  return is_first || follows(before.on_link, habit.follows_link) ||
         follows(before.at_part, habit.follows_part && !habit.follows_link);
}

}  // namespace

Traffic sort_traffic(const Recording& recording) {
  Traffic traffic = list_passes(recording);
  std::set<std::size_t> named;
  for (const auto& [point, one] : traffic) {
    for (const Indexes& passes : one.named) named.insert(passes.begin(), passes.end());
  }
  const std::vector<Before> before = passes_before(recording, named);
  std::map<std::string, Habit> habits;
  std::set<std::size_t> caused;
  for (const auto& [point, one] : traffic) {
    Habit& habit = habits[point] = habit_of(recording, one, before);
    if (habit.interval_us == 0) continue;
    // Where timing says little, the numbers decide.
    if ((one.opaque || !habit.steady) && is_mostly_caused(recording, one, habit)) {
      habit = {};
    } else if (one.opaque) {
      add_long_bursts(recording, one,
                      std::min(habit.interval_us / kFollowerShare, kLongestBurstGapUs), caused);
    }
  }
  for (const std::size_t i : named) {
    const Pass& pass = recording.passes[i];
    const Habit& habit = habits.at(pass.point);
    if (recording.periods[pass.period].idle) continue;
    if (habit.interval_us == 0 || pass.own || pass.broadcasts || !pass.txid.empty() ||
        reacts(recording, i, habit, before[i], caused))
      caused.insert(i);
    if (caused.contains(i)) traffic.at(pass.point).caused[pass.period].push_back(i);
  }
  return traffic;
}

}  // namespace roulette::chaos::explore
