// See split_points.h.
#include "chaos/explore/observe/split_points.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace roulette::chaos::explore {
namespace {

// No name has a line feed.
std::string own_key(const std::string& point) {
  return point + "\nown";
}

std::string sender_key(const std::string& point, const std::string& sender) {
  return point + "\nfrom " + sender;
}

PassSplit& split_of(Pass& pass) {
  return pass.split ? *pass.split : pass.split.emplace(PassSplit{pass.point});
}

// In an idle period, a message about the last operation is a poll like any other.
void split_own_messages(Recording& recording) {
  const auto is_own = [&recording](const Pass& pass) {
    return pass.own && !pass.is_call() && !recording.periods[pass.period].idle;
  };
  std::set<std::string> shared;
  for (const Pass& pass : recording.passes) {
    if (!is_own(pass)) shared.insert(pass.counts.begin(), pass.counts.end());
  }
  for (Pass& pass : recording.passes) {
    if (!is_own(pass)) continue;
    for (const std::string& point : std::set<std::string>(pass.counts)) {
      if (shared.contains(point)) pass.counts.insert(own_key(point));
    }
    if (!shared.contains(pass.point)) continue;
    split_of(pass).own = true;
    pass.point = own_key(pass.point);
  }
}

struct PointSenders {
  std::map<std::string, std::map<std::size_t, std::size_t>> passes;  // by sender and operation
  bool is_polled = false;

  // Replicas and the members of a quorum take turns, so they stay together.
  [[nodiscard]] bool differ(std::size_t operations) const {
    const auto is_steady = [&](const auto& sender) {
      const auto is_as_first = [&sender](const auto& operation) {
        return operation.second == sender.second.begin()->second;
      };
      return !sender.first.empty() && sender.second.size() == operations &&
             (is_polled || std::ranges::all_of(sender.second, is_as_first));
    };
    return passes.size() > 1 && std::ranges::all_of(passes, is_steady);
  }
};

// A tap counts the passes of all senders.
void split_senders(Recording& recording) {
  std::map<std::string, PointSenders> points;
  for (const Pass& pass : recording.passes) {
    if (pass.is_call() || pass.in_status) continue;
    if (recording.periods[pass.period].idle)
      points[pass.point].is_polled = true;
    else
      ++points[pass.point].passes[pass.sender][pass.period];
  }
  const auto operations =
      static_cast<std::size_t>(std::ranges::count(recording.periods, false, &Period::idle));
  std::erase_if(points, [&](const auto& point) { return !point.second.differ(operations); });
  for (Pass& pass : recording.passes) {
    for (const std::string& point : std::set<std::string>(pass.counts)) {
      if (!points.contains(point)) continue;
      for (const auto& sender : points.at(point).passes)
        pass.counts.insert(sender_key(point, sender.first));
    }
    const auto found = points.find(pass.point);
    if (found == points.end() || !found->second.passes.contains(pass.sender)) continue;
    for (const auto& sender : found->second.passes) {
      if (sender.first != pass.sender) split_of(pass).other_senders.push_back(sender.first);
    }
    pass.point = sender_key(pass.point, pass.sender);
  }
}

}  // namespace

void split_points(Recording& recording) {
  split_own_messages(recording);
  split_senders(recording);
}

}  // namespace roulette::chaos::explore
