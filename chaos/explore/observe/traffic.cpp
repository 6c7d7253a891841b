// See traffic.h.
#include "chaos/explore/observe/traffic.h"

#include <algorithm>
#include <set>
#include <utility>

namespace roulette::explore {
namespace {

using Traffic = std::map<std::string, PointTraffic>;
using Indexes = std::vector<std::size_t>;

constexpr std::int64_t kLongestReactionUs = 250'000;
constexpr std::int64_t kReactionsPerPoll = 4;  // a reaction is this much quicker than a poll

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

Traffic list_passes(const Recording& recording) {
  Traffic traffic;
  const PassLists empty(recording.periods.size());
  for (const Pass& pass : recording.passes) {
    if (!pass.point.empty() && !traffic.contains(pass.point))
      traffic[pass.point] = {empty, empty, empty};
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

// How soon after a step a pass of this point must come to be a reaction to it.
std::int64_t reaction_us(const Recording& recording, const PointTraffic& traffic) {
  std::int64_t longest = 0;
  for (std::size_t index = 0; index < recording.periods.size(); ++index) {
    const Period& period = recording.periods[index];
    if (!period.idle) continue;
    std::int64_t last = period.from_us;
    for (const std::size_t i : traffic.named[index]) {
      const std::int64_t at = recording.passes[i].at_us;
      longest = std::max(longest, at - std::exchange(last, at));
    }
    longest = std::max(longest, period.until_us - last);
  }
  return std::min(longest / kReactionsPerPoll, kLongestReactionUs);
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

// Follows one operation from its request. A pass of the background joins it if it comes promptly,
// answers a request that has joined, or is the next request on a connection that the operation
// has just used, as a COMMIT is.
class Chain {
 public:
  explicit Chain(std::int64_t from_us) : last_us_(from_us) {}

  bool joins(const Pass& pass, bool certain, std::int64_t reaction) {
    bool joined = certain || pass.at_us - last_us_ <= reaction;
    if (!pass.is_call()) {
      Link& link = links_[{pass.via, pass.link}];
      const bool is_answer = pass.kind == StepKind::Answer;
      joined = joined || (is_answer ? link.asked : pass.at_us <= link.next_by_us);
      link.asked = joined && !is_answer;
      link.next_by_us = certain && is_answer ? pass.at_us + kLongestReactionUs : 0;
    }
    if (joined) last_us_ = pass.at_us;
    return joined;
  }

 private:
  struct Link {
    bool asked = false;
    std::int64_t next_by_us = 0;
  };
  std::int64_t last_us_;
  std::map<std::pair<std::string, std::int64_t>, Link> links_;
};

}  // namespace

Traffic sort_traffic(const Recording& recording) {
  Traffic traffic = list_passes(recording);
  std::map<std::string, std::int64_t> reactions;
  std::set<std::size_t> named;
  std::set<std::size_t> certain;
  for (const auto& [point, one] : traffic) {
    reactions[point] = reaction_us(recording, one);
    bool polls = false;
    for (std::size_t index = 0; index < recording.periods.size(); ++index) {
      named.insert(one.named[index].begin(), one.named[index].end());
      polls = polls || (recording.periods[index].idle && !one.named[index].empty());
    }
    if (polls) {
      add_long_bursts(recording, one, reactions[point], certain);
      continue;
    }
    for (const Indexes& passes : one.named) certain.insert(passes.begin(), passes.end());
  }
  for (const Period& period : recording.periods) {
    Chain chain(period.from_us);
    for (std::size_t i = period.begin; i < period.end && !period.idle; ++i) {
      const Pass& pass = recording.passes[i];
      const bool is_certain = certain.contains(i) || pass.broadcasts || !pass.txid.empty();
      if (named.contains(i) && chain.joins(pass, is_certain, reactions.at(pass.point)))
        traffic.at(pass.point).caused[pass.period].push_back(i);
    }
  }
  return traffic;
}

}  // namespace roulette::explore
