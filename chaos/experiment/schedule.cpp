// Drawing a schedule from a seed: see schedule.h.
#include "chaos/experiment/schedule.h"

#include <algorithm>
#include <map>

#include "chaos/base/text/words.h"
#include "chaos/experiment/prng.h"
#include "chaos/experiment/round_points.h"
#include "chaos/experiment/system_faults.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/fault/fault_kind.h"
#include "common/base/assert.h"
#include "common/crypto/hash.h"

namespace roulette::chaos::experiment {
namespace {

// A wheel's last turn leaves time for its point to be passed, within the budget, and to recover: an
// eighth of the load. Of some hundred turns in a long one some meet a point that is passed rarely.
std::uint64_t wheel_rest_ms(const WorkloadPlan& workload) {
  return std::clamp<std::uint64_t>(std::uint64_t{workload.duration_s} * 1000 / 8, 5'000, 15'000);
}

// Fisher-Yates on our own generator: std::shuffle differs between libraries.
std::vector<std::uint16_t> drawn_order(std::uint16_t count, Prng& prng) {
  std::vector<std::uint16_t> order(count);
  for (std::uint16_t i = 0; i < count; ++i) order[i] = i;
  for (std::size_t i = order.size(); i > 1; --i) std::swap(order[i - 1], order[prng.below(i)]);
  return order;
}

std::string group_of(const Target& target) {
  if (!target.workload.empty()) return target.workload;
  if (!target.tap.empty()) return target.tap;
  return target.part.empty() ? target.group : target.part;
}

// Parts and taps; of the many messages that a tap can see those that the file waits for.
Cast cast_of(const SystemPlan& system, const std::vector<FaultRule>& faults) {
  Cast cast;
  // A user's system gets a full period to show that it has recovered from the last fault.
  cast.rests_after_repeats = true;
  for (const PartPlan& part : system.parts) cast.groups[part.name] = {{part.name, part.name}};
  for (const TapPlan& tap : system.taps) cast.groups[tap.name] = {{tap.name, tap.name}};
  for (const char* name : {kSender, kReceiver, kLeader, kFollower, kAnyMember})
    cast.groups[name] = {{name, name}};
  for (const FaultRule& rule : faults) {
    if (const std::string& own = rule.target.workload; !own.empty())
      cast.groups[own] = {{own, own}};
    if (const auto* trigger = std::get_if<PointTrigger>(&rule.trigger))  // "TAP..." or "PART..."
      cast.points.push_back({trigger->point, trigger->point.substr(0, trigger->point.find('.'))});
  }
  return cast;
}

std::vector<targets::Victim> draw_victims(const Target& target,
                                          const std::vector<targets::Victim>& members, Prng& prng) {
  const auto count = static_cast<std::uint16_t>(members.size());
  std::vector<std::uint16_t> chosen = target.index;
  if (chosen.empty()) {
    std::size_t want = 1;
    switch (target.mode) {
      case TargetMode::One:
        want = 1;
        break;
      case TargetMode::All:
        want = count;
        break;
      case TargetMode::Fixed:
        want = target.value;
        break;
      case TargetMode::FixedPercent:
        want = count * std::min(target.value, 100u) / 100;
        break;
      case TargetMode::RandomMaxPercent:
        want = 1 + prng.below(count * std::min(target.value, 100u) / 100);
        break;
    }
    chosen = drawn_order(count, prng);
    chosen.resize(std::min<std::size_t>(want, chosen.size()));
  }
  std::vector<targets::Victim> victims;
  for (const std::uint16_t index : chosen) victims.push_back(members.at(index));
  return victims;
}

class Drawer {
 public:
  explicit Drawer(const Experiment& experiment)
      : e_(experiment), cast_(subject_of(experiment).cast(experiment)), prng_(experiment.seed) {}

  Schedule draw() {
    for (std::size_t i = 0; i < e_.faults.size(); ++i) draw_rule(i, e_.faults[i]);
    spread_points();
    for (FaultInstance& instance : instances_) {
      if (e_.sequence)
        instance.at_ms = e_.workload.undisturbed_s * 1000;  // at the earliest
    }
    Schedule out;
    std::stable_sort(instances_.begin(), instances_.end(),
                     [](const FaultInstance& a, const FaultInstance& b) {
                       return a.at_ms.value_or(0) < b.at_ms.value_or(0);
                     });
    std::string canonical;
    std::uint32_t id = 0;
    for (FaultInstance& instance : instances_) {
      instance.id = ++id;
      canonical += describe(instance) + "\n";
    }
    out.instances = std::move(instances_);
    out.hash = crypto::sha256(as_bytes(canonical));
    return out;
  }

 private:
  std::vector<targets::Victim> victims_of(const Target& target) {
    if (!target.processes.empty()) return target.processes;
    if (target.parts.empty() || !target.part.empty())
      return draw_victims(target, cast_.groups.at(group_of(target)), prng_);
    std::vector<targets::Victim> listed;
    for (const std::string& part : target.parts) listed.emplace_back(part, part);
    return target.mode == TargetMode::All ? listed : draw_victims(target, listed, prng_);
  }

  FaultInstance from_rule(std::size_t index, const FaultRule& rule) {
    FaultInstance instance;
    instance.rule = index;
    instance.victims = victims_of(rule.target);
    instance.fault = rule.fault;
    instance.recover = rule.recover;
    instance.over_budget = rule.over_budget;
    return instance;
  }

  // The process whose pass triggers: as named, else the first victim where it has the point, else
  // drawn.
  targets::Victim trigger_process(const FaultInstance& instance, const PointTrigger& trigger) {
    if (trigger.process) return *trigger.process;
    const auto point = std::find_if(cast_.points.begin(), cast_.points.end(),
                                    [&](const Cast::Point& p) { return p.name == trigger.point; });
    ROULETTE_ASSERT(point != cast_.points.end());  // a file that names another is refused
    if (instance.victims.front().group == point->group) return instance.victims.front();
    const std::vector<targets::Victim>& members = cast_.groups.at(point->group);
    return members[prng_.below(members.size())];
  }

  void draw_rule(std::size_t index, const FaultRule& rule) {
    if (!rule.probe.empty() || takes_turns(rule)) return add_turns(index, rule);
    if (const auto* point = std::get_if<PointTrigger>(&rule.trigger)) {  // at_ms: see spread_points
      FaultInstance instance = from_rule(index, rule);
      instance.point = point->point;
      instance.occurrence = point->occurrence;
      instance.trigger_process = trigger_process(instance, *point);
      instances_.push_back(std::move(instance));
    } else if (const auto* at = std::get_if<AtTrigger>(&rule.trigger)) {
      add_timed(index, rule, at->at_ms);
    } else if (const auto* every = std::get_if<EveryTrigger>(&rule.trigger)) {
      const std::uint32_t rest = cast_.rests_after_repeats ? every->every_ms : 0;
      for (const std::uint32_t at_ms : ticks(every->every_ms, every->jitter_ms, rest))
        add_timed(index, rule, at_ms);
    } else if (const auto* roulette = std::get_if<RouletteTrigger>(&rule.trigger)) {
      for (const std::uint32_t at_ms :
           ticks(roulette->every_ms, roulette->jitter_ms, wheel_rest_ms(e_.workload))) {
        add_roulette(index, rule, *roulette, at_ms);
      }
    }
  }

  // Disturbances begin after the undisturbed phase; `rest` is what the last one leaves of the load.
  std::vector<std::uint32_t> ticks(std::uint32_t every_ms, std::uint32_t jitter_ms,
                                   std::uint64_t rest = 0) {
    std::vector<std::uint32_t> out;
    const std::uint64_t load = std::uint64_t{e_.workload.duration_s} * 1000;
    const std::uint64_t end = load > rest ? load - rest : 0;
    for (std::uint64_t at = std::uint64_t{e_.workload.undisturbed_s} * 1000 + every_ms;
         at + jitter_ms < end; at += every_ms) {
      const std::int64_t jitter = prng_.between(-std::int64_t{jitter_ms}, jitter_ms);
      out.push_back(static_cast<std::uint32_t>(
          std::max<std::int64_t>(0, static_cast<std::int64_t>(at) + jitter)));
    }
    return out;
  }

  // Point faults are armed one after the other, evenly over the first four fifths of the disturbed
  // phase: all at once they would meet in one moment, and what they exercise would be the budget,
  // not the points. A probe waits for the faults before it, so that phase ends at the first probe.
  void spread_points() {
    std::vector<FaultInstance*> points;
    for (FaultInstance& instance : instances_) {
      if (!instance.at_ms) points.push_back(&instance);
    }
    const std::uint64_t begin = std::uint64_t{e_.workload.undisturbed_s} * 1000;
    std::uint64_t end = std::uint64_t{e_.workload.duration_s} * 1000;
    for (const FaultInstance& instance : instances_) {
      if (!e_.faults[instance.rule].probe.empty() && instance.at_ms > begin)
        end = std::min<std::uint64_t>(end, instance.at_ms.value_or(0));
    }
    const std::uint64_t span = (end - begin) * 4 / 5;
    for (std::size_t i = 0; i < points.size(); ++i) {
      points[i]->at_ms = static_cast<std::uint32_t>(begin + span * i / points.size());
    }
  }

  void add_timed(std::size_t index, const FaultRule& rule, std::uint32_t at_ms) {
    FaultInstance instance = from_rule(index, rule);
    instance.point = instance.victims.front().group + ".process.at_time";
    instance.at_ms = at_ms;
    instances_.push_back(std::move(instance));
  }

  void add_turns(std::size_t index, FaultRule rule) {
    std::uint32_t at_ms = std::get<AtTrigger>(rule.trigger).at_ms;
    for (const std::vector<std::string>& victims : victim_sets(rule, *e_.system)) {
      rule.target.parts = victims;
      add_timed(index, rule, at_ms);
      if (!rule.probe.empty()) at_ms += rule.recover.after_ms;
    }
  }

  void add_roulette(std::size_t index, const FaultRule& rule, const RouletteTrigger& trigger,
                    std::uint32_t at_ms) {
    std::vector<std::string> points;
    FaultInstance instance = from_rule(index, rule);
    for (const Cast::Point& point : cast_.points) {
      const bool wanted =
          std::any_of(trigger.points.begin(), trigger.points.end(),
                      [&](const std::string& glob) { return glob_match(glob, point.name); });
      if (wanted && point.group == instance.victims.front().group) points.push_back(point.name);
    }
    instance.point = points[prng_.below(points.size())];
    instance.trigger_process = instance.victims.front();
    instance.at_ms = at_ms;
    instances_.push_back(std::move(instance));
  }

  const Experiment& e_;
  Cast cast_;
  Prng prng_;
  std::vector<FaultInstance> instances_;
};

}  // namespace

Cast SystemPlan::cast(const Experiment& experiment) const {
  return cast_of(*this, experiment.faults);
}

Schedule draw_schedule(const Experiment& experiment) {
  return Drawer(experiment).draw();
}

std::string fault_action(const FaultInstance& instance) {
  std::string victims;
  for (const targets::Victim& victim : instance.victims) {
    const std::string& name = victim.name;
    victims += (victims.empty() ? "" : ", ") +
               (name.starts_with('(') ? "the " + name.substr(1, name.size() - 2) : name);
  }
  const bool for_good =
      instance.recover.how == targets::RecoverHow::None && !instance.fault->takes_nothing_down();
  return instance.fault->verb + " " + victims + " (" + instance.fault.text() +
         (for_good ? ", for the rest of the run)" : ")");
}

std::string fault_sentence(const FaultInstance& instance) {
  const std::string what = fault_action(instance);
  const std::uint32_t at_ms = instance.at_ms.value_or(0);
  const std::string time = std::to_string(at_ms / 1000) + "." + std::to_string(at_ms % 1000 / 100) +
                           " s after the load begins";
  if (!instance.trigger_process) return what + " " + time;
  return what + " at pass " + std::to_string(instance.occurrence) + " of " + instance.point +
         " in " + instance.trigger_process->name + ", counting from " + time;
}

std::string describe(const FaultInstance& instance) {
  std::string out = std::to_string(instance.id) + " rule " + std::to_string(instance.rule) + " " +
                    instance.fault.text();
  for (const targets::Victim& victim : instance.victims) out += " " + victim.name;
  out += " at " + instance.point;
  if (instance.trigger_process) {
    out += " of " + instance.trigger_process->name + " occurrence " +
           std::to_string(instance.occurrence);
  }
  if (instance.at_ms) out += " from " + std::to_string(*instance.at_ms) + " ms";
  out += std::string(", ") + targets::recover_name(instance.recover.how) + " after " +
         std::to_string(instance.recover.after_ms) + " ms";
  if (instance.over_budget) out += ", over budget";
  return out;
}

}  // namespace roulette::chaos::experiment
