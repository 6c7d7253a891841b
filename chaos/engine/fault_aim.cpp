// See fault_aim.h.
#include "chaos/engine/fault_aim.h"

#include <map>

#include "chaos/experiment/fault_rules.h"
#include "chaos/experiment/round_points.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/targets/victim_capabilities.h"

namespace roulette::chaos::engine {
namespace {

// A fault during recovery may hit a victim that runs again and is not ready yet.
bool is_starting(const FaultInstances& faults, const Instance& instance,
                 const targets::Victim& victim) {
  const auto still_down = [](const fault::Fault&, const TrackedInjection& one) {
    return !one.facts.reaped_us || !one.facts.restarted_us;
  };
  return faults.is_second_fault(instance) && !faults.any_open(victim, still_down) &&
         faults.victims.pid(victim).has_value();
}

// An earlier fault is still taking effect, so an exit could not be attributed to either.
bool is_under_fault(const FaultInstances& faults, const targets::Victim& victim) {
  return faults.any_open(victim, [](const fault::Fault& fault, const TrackedInjection& injection) {
    return !fault->applies_to(fault::FaultTarget::Token) && !injection.facts.reaped_us;
  });
}

Obstacle pod_obstacle(targets::Victims& victims, const experiment::FaultInstance& plan) {
  auto* pods = plan.fault->removal ? victims.as<targets::RemovesPods>() : nullptr;
  if (pods == nullptr) return std::nullopt;
  for (const targets::Victim& victim : plan.victims) {
    if (std::string why = pods->removal_obstacle(victim, *plan.fault->removal); !why.empty())
      return why;
  }
  return std::nullopt;
}

}  // namespace

Obstacle FaultAim::aim(Instance& instance, const std::optional<targets::Victim>& by) const {
  if (instance.late_target.empty()) return check_victims(instance, by);
  const Result<targets::Victim> found = find_target(instance, by);
  if (!found) return found.error().message;
  const experiment::FaultRule* rule = faults_.rule_of(instance);
  if (rule != nullptr && !rule->target.parts.empty() &&
      std::ranges::count(rule->target.parts, found->name) == 0)
    return "its target was " + found->name + ", which `among` does not list";
  instance.plan.victims = {*found};
  if (Obstacle obstacle = check_victims(instance, by)) return obstacle;
  if (rule != nullptr)  // as if the file had named the part
    instance.plan.recover.after_ms =
        experiment::recovery_delay_ms(faults_.experiment, *rule, found->name);
  return std::nullopt;
}

Obstacle FaultAim::check_victims(Instance& instance,
                                 const std::optional<targets::Victim>& by) const {
  Obstacle obstacle;
  if (within_budget(instance, by) && within_member_limit(instance))
    obstacle = pod_obstacle(faults_.victims, instance.plan);
  else
    obstacle = by ? "the blast radius was used up whenever the point was passed"
                  : "the blast radius was used up whenever it was due";
  const std::string& late = instance.late_target;
  if (obstacle && !late.empty()) instance.plan.victims = {{late, late}};
  return obstacle;
}

Result<targets::Victim> FaultAim::find_target(const Instance& instance,
                                              const std::optional<targets::Victim>& by) const {
  for (const auto& one : experiment::member_points(faults_.experiment, instance.plan.rule)) {
    if (by && by->name == one.tap) return targets::Victim{one.member, one.member};
  }
  const std::string& late = instance.late_target;
  if (late != experiment::kLeader && late != experiment::kFollower) return party_to_message(late);
  auto* finder = faults_.victims.as<targets::FindsLeader>();
  if (finder == nullptr) return Error{ErrorKind::Refused, "this system has no leader"};
  Result<targets::Victim> leader = finder->leader();
  if (!leader || late == experiment::kLeader) return leader;
  // The first part of `among` that does not lead. The file lists at least two.
  const std::vector<std::string>& parts = faults_.rule_of(instance)->target.parts;
  const std::string& part = parts.at(parts.front() == leader->name ? 1 : 0);
  return targets::Victim{part, part};
}

Result<targets::Victim> FaultAim::party_to_message(const std::string& which) const {
  const targets::Sender sender = senders_ == nullptr ? targets::Sender{} : senders_->sender(which);
  const std::string& part = which == experiment::kSender ? sender.part : sender.receiver;
  if (!part.empty()) return targets::Victim{part, part};
  if (which == experiment::kReceiver)
    return Error{ErrorKind::Refused,
                 "the last message at its point went to no single part: `target: receiver` needs "
                 "a tap directly in front of one of the parts"};
  return Error{ErrorKind::Refused,
               "the last message at its point came from " + sender.described +
                   ": `target: sender` needs a sender that can be traced to one part"};
}

bool FaultAim::within_member_limit(const Instance& instance) const {
  std::uint32_t down = 0, hit = 0;
  for (const std::string& name : member_limit_.members) {
    const targets::Victim member{name, name};
    if (instance.has_victim(member))
      ++hit;
    else if (!faults_.is_available(member))
      ++down;
  }
  return hit == 0 || instance.plan.fault->network == fault::NetworkAction::Delay ||
         hit + down <= (instance.probe.empty() ? member_limit_.faults : member_limit_.most);
}

// Those of the group that are down, paused or standing still, plus those this fault would take.
bool FaultAim::within_budget(const Instance& instance,
                             const std::optional<targets::Victim>& held_at_point) const {
  if (instance.plan.over_budget) return true;
  std::map<std::string, std::uint32_t> down;  // by group
  for (const targets::Victim& one : faults_.victims.all()) {
    const bool is_victim = instance.has_victim(one);
    const bool serving = faults_.is_available(one) ||
                         (one == held_at_point && !is_under_fault(faults_, one)) ||
                         (is_victim && is_starting(faults_, instance, one));
    if (is_victim && !serving) return false;  // it is down already: killing it again proves nothing
    if (is_victim || !serving) ++down[one.group];
  }
  return instance.plan.fault->network == fault::NetworkAction::Delay ||
         std::ranges::all_of(instance.plan.victims, [&](const targets::Victim& one) {
           return down[one.group] <= experiment::most_down(faults_.experiment, one.group);
         });
}

}  // namespace roulette::chaos::engine
