// See quorum_timeline.h.
#include "chaos/workload/signing/judge/quorum_timeline.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "chaos/judge/fault_proof.h"
#include "chaos/judge/network_cuts.h"
#include "chaos/judge/own_system.h"

namespace roulette::chaos::workload::signing {
namespace {

struct Downtime {
  std::string part;
  judge::Interval down, absent;  // the second may be empty
  bool is_pause = false;
};

std::optional<std::int64_t> stopped_us(const judge::Events& events,
                                       const judge::FaultRecord& fault) {
  for (const judge::FaultMoment& logged : events.moments) {
    if (logged.fault_id == fault.fault_id && logged.name == fault.victim &&
        logged.moment == "stopped")
      return logged.t_us;
  }
  return std::nullopt;
}

// `restarted_us` is taken before the tool starts or resumes the part. A supervisor may restart a
// killed part at any time, so such a part is absent only for as long as it was seen to stay dead.
judge::Interval proven_absence(const SigningHistory& history, const judge::FaultRecord& fault) {
  const experiment::PartPlan* part = judge::part_named(history, fault.victim);
  if (!fault.counts() || part == nullptr) return {};
  const bool paused = judge::pauses_victim(fault);
  const auto from_us = paused ? stopped_us(history.events, fault) : fault.reaped_us;
  if (!from_us) return {};
  if (!paused && !part->is_started_by_run()) {
    const auto down = fault.seen.numbers.find(record::kSeenDownUntilUs);
    if (down == fault.seen.numbers.end()) return {};
    return {*from_us, std::min(down->second, fault.ready_us.value_or(judge::kForever))};
  }
  if (fault.restarted_us) return {*from_us, *fault.restarted_us};
  return judge::stays_down(fault) ? judge::Interval{*from_us, judge::kForever} : judge::Interval{};
}

Stretch stretch_of(const judge::Interval& time, const std::set<const Downtime*>& downtimes,
                   const QuorumPlan& quorum) {
  Stretch out{time, {}, {}, {}};
  for (const Downtime* lasting : downtimes) {
    const Downtime& one = *lasting;
    const bool member = is_member(quorum, one.part);
    (member ? out.down : out.others_down).insert(one.part);
    if (!member || !one.absent.contains(time.from, time.to)) continue;
    out.absent[one.part] = one.absent.to;
    out.has_paused = out.has_paused || one.is_pause;
  }
  return out;
}

// Of the parts or taps that one fault takes out, the parts whose loss can excuse an outage. The
// other pods of a replicated part have to take over. A group that can spare the members of a host
// or a site has to do without the other parts there, too.
judge::NameSet excusing_parts(const SigningHistory& history, const judge::NameSet& lost) {
  const QuorumPlan& quorum = history.plan().quorum;
  judge::NameSet out;
  for (const std::string& name : lost) {
    if (is_member(quorum, history.part_of(name))) out.insert(history.part_of(name));
  }
  const bool can_be_spared = !out.empty() && quorum.parts.size() - out.size() >= quorum.threshold;
  for (const std::string& name : lost) {
    const experiment::PartPlan* part = judge::part_named(history, name);
    if (can_be_spared && part != nullptr && part->is_remote()) continue;
    if (std::ranges::count(history.replicated, name) == 0) out.insert(history.part_of(name));
  }
  return out;
}

bool can_sign_without(const SigningHistory& history, const judge::NameSet& names) {
  const QuorumPlan& quorum = history.plan().quorum;
  const judge::NameSet parts = excusing_parts(history, names);
  return std::ranges::all_of(parts, [&](const auto& one) { return is_member(quorum, one); }) &&
         quorum.parts.size() - parts.size() >= quorum.threshold;
}

std::vector<Downtime> downtimes_of(const SigningHistory& history) {
  std::vector<Downtime> out;
  std::map<std::uint64_t, judge::NameSet> victims;  // by fault
  for (const judge::FaultRecord& fault : history.faults) {
    if (takes_part_down(fault)) victims[fault.fault_id].insert(fault.victim);
  }
  for (const judge::FaultRecord& fault : history.faults) {
    if (!takes_part_down(fault) || judge::hits_network(fault) ||
        !excusing_parts(history, victims[fault.fault_id]).contains(fault.victim))
      continue;
    // By leaving it down, the file says that signing does not depend on this part.
    if (judge::stays_down(fault) && !is_member(history.plan().quorum, fault.victim)) continue;
    out.push_back({fault.victim,
                   {fault.sent_us, fault.ready_us.value_or(judge::kForever)},
                   proven_absence(history, fault),
                   judge::pauses_victim(fault)});
  }
  const auto works_without = [&](const judge::NameSet& names) {
    return can_sign_without(history, names);
  };
  for (const judge::NetworkCut& cut : judge::network_cuts(history, works_without)) {
    for (const std::string& part : excusing_parts(history, cut.unreachable))
      out.push_back({part, cut.time, {}});
  }
  return out;
}

}  // namespace

bool is_member(const QuorumPlan& quorum, const std::string& part) {
  return std::ranges::count(quorum.parts, part) > 0;
}

bool takes_part_down(const judge::FaultRecord& fault) {
  return fault.fired && !judge::takes_nothing_down(fault) &&
         !judge::has_effect(fault, fault::FaultEffect::Slows);
}

std::vector<Stretch> quorum_timeline(const SigningHistory& history) {
  const std::vector<Downtime> downtimes = downtimes_of(history);
  std::set<std::int64_t> changes{0, std::max<std::int64_t>(0, history.end_us)};
  for (const Downtime& one : downtimes) {
    for (const std::int64_t t_us : {one.down.from, one.down.to, one.absent.from, one.absent.to}) {
      if (t_us > 0 && t_us < history.end_us) changes.insert(t_us);
    }
  }
  std::multimap<std::int64_t, const Downtime*> coming;
  for (const Downtime& one : downtimes) coming.emplace(one.down.from, &one);
  std::set<const Downtime*> lasting;
  std::vector<Stretch> out;
  for (auto to = std::next(changes.begin()); to != changes.end(); ++to) {
    const judge::Interval time{*std::prev(to), *to};
    while (!coming.empty() && coming.begin()->first <= time.from)
      lasting.insert(coming.extract(coming.begin()).mapped());
    std::erase_if(lasting, [&](const Downtime* one) { return one->down.to < time.to; });
    out.push_back(stretch_of(time, lasting, history.plan().quorum));
  }
  return out;
}

bool has_quorum_in(const QuorumPlan& quorum, const Stretch& stretch) {
  return stretch.others_down.empty() &&
         quorum.parts.size() - stretch.down.size() >= quorum.threshold;
}

std::vector<judge::Interval> able_to_sign(const QuorumPlan& quorum,
                                          const std::vector<Stretch>& timeline) {
  std::vector<judge::Interval> out;
  for (const Stretch& stretch : timeline) {
    if (has_quorum_in(quorum, stretch)) out.push_back(stretch.time);
  }
  return united(std::move(out));
}

std::vector<judge::Interval> fault_times(const SigningHistory& history) {
  std::vector<judge::Interval> out;
  for (const judge::FaultRecord& fault : history.faults) {
    if (!fault.fired) continue;
    const std::int64_t unready_us = judge::takes_nothing_down(fault)
                                        ? fault.reaped_us.value_or(fault.sent_us)
                                        : judge::kForever;
    out.push_back({fault.sent_us, std::max(fault.sent_us, fault.ready_us.value_or(unready_us))});
  }
  return united(std::move(out));
}

std::int64_t first_fault_us(const SigningHistory& history) {
  std::int64_t out = judge::kForever;
  for (const judge::FaultRecord& fault : history.faults) {
    if (fault.fired) out = std::min(out, fault.sent_us);
  }
  return out;
}

std::vector<judge::Interval> united(std::vector<judge::Interval> times) {
  std::ranges::sort(times, {}, &judge::Interval::from);
  std::vector<judge::Interval> out;
  for (const judge::Interval& time : times) {
    if (!out.empty() && out.back().to >= time.from)
      out.back().to = std::max(out.back().to, time.to);
    else
      out.push_back(time);
  }
  return out;
}

std::int64_t paused_us(const judge::Events& events, const judge::Interval& time) {
  std::int64_t sum = 0;
  for (const judge::MachinePause& pause : events.machine_pauses) {
    sum += std::max<std::int64_t>(
        0, std::min(pause.to_us, time.to) - std::max(pause.from_us, time.from));
  }
  return sum;
}

}  // namespace roulette::chaos::workload::signing
