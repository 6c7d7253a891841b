// Sense of an experiment on somebody's own system: see system_sense.h.
#include "chaos/experiment/system_sense.h"

#include <algorithm>
#include <set>

#include "chaos/experiment/fault_rules.h"
#include "chaos/experiment/registry.h"
#include "chaos/experiment/round_points.h"
#include "chaos/experiment/section_kind.h"
#include "chaos/experiment/system_faults.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/fault/fault_kind.h"
#include "common/base/strings.h"

namespace roulette::chaos::experiment {
namespace {

using Found = std::optional<PlanDefect>;

constexpr std::uint64_t kMaxRepeats = 10'000;  // of one `every_ms` rule

template <class Named>
bool has(const std::vector<Named>& all, const std::string& name) {
  return std::any_of(all.begin(), all.end(), [&](const Named& one) { return one.name == name; });
}

template <class Named>
std::string listed(const std::vector<Named>& all) {
  return all.empty() ? "none" : joined(all, ", ", &Named::name);
}

Found workload_defect(const Experiment& e) {
  const SystemWorkload& workload = *e.system->workload;
  if (Found defect = load_defect(e.workload)) return defect;
  if (e.system->most_members_down > 0 && workload.quorum_plan() == nullptr)
    return PlanDefect{"/blast_radius", "it limits a signing quorum, and this file has none"};
  const ClientPlan& client = workload.client_plan();
  if (e.workload.duplicate_share > 0 && !client.can_duplicate())
    return PlanDefect{"/workload/duplicate_share",
                      "the service could not recognise a duplicate, and would rightly " +
                          client.operation.name +
                          " it: add {id} to the request or `idempotent: true` to the driver, or "
                          "remove duplicate_share"};
  if (Found defect = workload.load_defect(e.workload))
    return PlanDefect{"/workload" + defect->pointer, defect->what};
  return std::nullopt;
}

// "`do: lose-request` or `do: lose-answer`"
std::string faults_of(fault::FaultEffect effect, const std::string& workload_target = "") {
  std::string out;
  for (const fault::FaultKind* kind : fault::fault_table()) {
    if (kind->effect == effect && kind->workload_target == workload_target)
      out += (out.empty() ? "`do: " : " or `do: ") + kind->name + "`";
  }
  return out;
}

// For a rule whose target or kind is the workload's. Pointers from here on start at the rule.
Found workload_target_defect(const FaultRule& rule, const SystemPlan& system) {
  const std::string& name = rule.fault->name;
  const std::string written = fault::workload_target_of(rule.target.workload);
  if (rule.fault->effect != fault::FaultEffect::Workload)
    return PlanDefect{"/target", name + " is not a fault of the " + written + ": write " +
                                     faults_of(fault::FaultEffect::Workload, written)};
  const std::string& wanted = rule.fault->workload_target;
  const std::string& other = rule.fault->mistaken_for;
  if (written != wanted && rule.fault->names_target)
    return PlanDefect{"/target", name + " needs `target: {" + wanted + ": NAME}`"};
  if (written != wanted)
    return PlanDefect{"/target", name + " is a fault of the " + wanted +
                                     ": write `target: " + wanted + "`" +
                                     (other.empty() ? "" : ", or `do: " + other + "`")};
  if (std::holds_alternative<PointTrigger>(rule.trigger) && !rule.fault->waits_for_points)
    return PlanDefect{"/trigger", name +
                                      " cannot wait for a point: write `at_ms` or `every_ms`, or "
                                      "no trigger in a `sequence`"};
  const ClientPlan& client = system.workload->client_plan();
  if (rule.target.workload == kClient && !client.can_duplicate())
    return PlanDefect{"/do",
                      "the service could not recognise a repeated request, and would rightly " +
                          client.operation.name +
                          " it: add {id} to the request or `idempotent: true` to the driver, or "
                          "remove this fault"};
  return kind_defect(rule);
}

// Whether this kind of fault applies to its target.
Found target_defect(const FaultRule& rule, const SystemPlan& system) {
  if (!rule.target.workload.empty() || rule.fault->effect == fault::FaultEffect::Workload)
    return workload_target_defect(rule, system);
  const std::string& tap = rule.target.tap;
  if (!tap.empty() &&
      (rule.fault->removal || rule.fault->network == fault::NetworkAction::LoseNode))
    return PlanDefect{"/do", rule.fault->name + " applies only to a part with `pods`"};
  if (tap.empty() && !rule.fault->applies_to(fault::FaultTarget::Part))
    return PlanDefect{"/do",
                      rule.fault->name + " is a fault of a tap: write `target: {tap: NAME}`"};
  if (!tap.empty() && !rule.fault->applies_to(fault::FaultTarget::Tap))
    return PlanDefect{"/signal",
                      "a tap cannot be killed or paused, because that would disconnect your "
                      "program: write " +
                          faults_of(fault::FaultEffect::Message)};
  if (!tap.empty() && !has(system.taps, tap))
    return PlanDefect{"/target/tap",
                      "there is no tap '" + tap + "'; there are: " + listed(system.taps)};
  return kind_defect(rule);
}

// A fault of a tap acts on the message that it waited for.
Found message_defect(const FaultRule& rule) {
  const auto* trigger = std::get_if<PointTrigger>(&rule.trigger);
  const std::string& side = rule.fault->message_side;
  const auto point = trigger == nullptr ? std::nullopt : parse_tap_point(trigger->point);
  if (point && point->tap == rule.target.tap &&
      (side.empty() || point->answer == (side == "answer")))
    return std::nullopt;
  return PlanDefect{
      "/trigger", rule.fault->name + " acts on the message that triggers it: write point: " +
                      rule.target.tap + ".METHOD." + (side.empty() ? "answer" : side) + ".before"};
}

// Whether the rule can be carried out on one of the parts that it may hit.
Found part_rule_defect(const FaultRule& rule, const Experiment& e, const PartPlan& part) {
  const bool ends = rule.fault->ends_victim();
  if (rule.fault->removal && !part.target.removable && part.target.on_nodes)
    return PlanDefect{
        "/do", "the pods of " + part.name + " have `replaceable: false`, so none may be removed"};
  if ((rule.fault->removal && !part.target.removable) ||
      (rule.fault->network == fault::NetworkAction::LoseNode && !part.target.on_nodes))
    return PlanDefect{"/do", rule.fault->name + " applies only to a part with `pods`"};
  if (rule.fault->effect == fault::FaultEffect::Pauses && !part.target.pausable)
    return PlanDefect{"/signal", part.name +
                                     " is of a kind that cannot be paused: write `signal: "
                                     "SIGKILL`, or aim this fault at another part"};
  if (rule.fault->slows_cpu && !part.target.pausable)
    return PlanDefect{"/do", part.name +
                                 " is of a kind that cannot be paused, so it cannot be slowed: aim "
                                 "this fault at another part"};
  if (rule.fault->network && !part.is_remote())
    return PlanDefect{"/target", part.name +
                                     " shares this machine's network: put a tap on the connection "
                                     "and write `target: {tap: NAME}`, or give the part a `host`"};
  const bool is_kept_down = part.target.can_stay_down && rule.fault->name == "SIGKILL";
  if (ends && !is_kept_down && !rule.probe.empty() && !part.is_started_by_run())
    return PlanDefect{"/signal", "the run does not start " + part.name +
                                     ", so it cannot prove that it stays dead: remove `signal`, "
                                     "and the probe will pause it"};
  if (ends && !is_kept_down && rule.recover.how == targets::RecoverHow::None &&
      is_restarted_by_others(part))
    return PlanDefect{"/recover", "a killed " + part.name +
                                      " may be restarted by its supervisor, so it would not stay "
                                      "down: write `signal: SIGSTOP` to keep it paused"};
  // The run's own waiting would miss the objective. In a sequence or a probe it does not count.
  if (e.sequence || !rule.probe.empty() || !ends || !part.returns_within_ms ||
      rule.recover.how == targets::RecoverHow::None ||
      recovery_delay_ms(e, rule, part.name) < *part.returns_within_ms)
    return std::nullopt;
  return PlanDefect{"/target/part",
                    "the run itself waits " + std::to_string(rule.recover.after_ms) +
                        " ms before it starts " + part.name + ", whose returns_within_ms is " +
                        std::to_string(*part.returns_within_ms) +
                        ": write a shorter `recover: {how: restart, after_ms: ...}`"};
}

Found parts_defect(const FaultRule& rule, const Experiment& e) {
  std::set<std::string> seen;
  for (const std::string& name : parts_hit_by(rule, *e.system)) {
    const auto part = std::ranges::find(e.system->parts, name, &PartPlan::name);
    if (part == e.system->parts.end())
      return PlanDefect{"/target/part",
                        "there is no part '" + name + "'; there are: " + listed(e.system->parts)};
    if (!seen.insert(name).second)
      return PlanDefect{"/target/parts", "'" + name + "' is listed twice"};
    if (Found defect = part_rule_defect(rule, e, *part)) return defect;
  }
  return std::nullopt;
}

// Whether the target can be found when the trigger fires.
Found trigger_defect(const FaultRule& rule, const SystemPlan& system) {
  const Target& target = rule.target;
  const auto* trigger = std::get_if<PointTrigger>(&rule.trigger);
  if (trigger != nullptr && rule.fault->removal)
    return PlanDefect{"/trigger", rule.fault->name +
                                      " reaches the container long after the message has passed: "
                                      "write `signal: SIGTERM` for a stop at a point, or `at_ms`"};
  if ((target.part == kLeader || target.part == kFollower) && !system.leader)
    return PlanDefect{"/target", "say how the leader is found: add `leader` beside `parts`"};
  if (target.part == kFollower && (trigger != nullptr || target.parts.size() < 2))
    return PlanDefect{"/target",
                      "`target: follower` needs `among` with at least two parts that can lead, and "
                      "cannot wait for a `point`"};
  if (target.part == kSender && trigger == nullptr)
    return PlanDefect{"/target",
                      "only a message has a sender: trigger this fault by a `point`, or write "
                      "`target: {part: NAME}`"};
  if (target.part == kReceiver && trigger == nullptr)
    return PlanDefect{"/target",
                      "only a message has a receiver: trigger this fault by a `point`, or write "
                      "`target: {part: NAME}`"};
  if (rule.fault->one_by_one && target.parts.size() > 1 &&
      !std::holds_alternative<AtTrigger>(rule.trigger))
    return PlanDefect{"/trigger", rule.fault->name +
                                      " takes several parts in turn, once: write `at_ms`, or a "
                                      "rule for each part"};
  if (trigger != nullptr && target.part.empty() && target.mode == TargetMode::All &&
      target.parts.size() > 1)
    return PlanDefect{"/trigger", "several parts at once can only be hit at a time: write `at_ms`"};
  if (rule.other_instance &&
      (trigger == nullptr || is_found_late(target.part) || !target.tap.empty()))
    return PlanDefect{"/other_instance",
                      "other_instance applies only to a fault with `target: {part: NAME}` and a "
                      "`point`: leave it out"};
  return std::nullopt;
}

Found point_defect(const std::string& name, const SystemPlan& system) {
  if (parse_call_point(name)) return std::nullopt;  // see part_fault_defect()
  const auto point = parse_tap_point(name);
  if (!point)
    return PlanDefect{"/trigger/point",
                      "'" + name +
                          "' is not a valid point: write TAP.METHOD.request.before or "
                          "TAP.METHOD.answer.before, or a system call such as PART.fsync.before"};
  const auto tap = std::ranges::find(system.taps, point->tap, &TapPlan::name);
  if (tap == system.taps.end())
    return PlanDefect{"/trigger/point",
                      "there is no tap '" + point->tap + "'; there are: " + listed(system.taps)};
  std::string why = tap_point_defect(*tap, *point);
  if (why.empty()) return std::nullopt;
  return PlanDefect{"/trigger/point", std::move(why)};
}

// The point of `after`, which has no victim of its own.
Found anchor_defect(const std::string& name, const SystemPlan& system) {
  FaultRule at_anchor;
  at_anchor.trigger = PointTrigger{name, 1, std::nullopt};
  if (Found defect = part_fault_defect(system, at_anchor)) return defect;
  return point_defect(name, system);
}

Found own_message_defect(const PointTrigger& trigger, const SystemPlan& system) {
  const auto point = parse_tap_point(trigger.point);
  const auto is_its_local_tap = [&point](const TapPlan& tap) {
    return point && tap.name == point->tap && tap.beside.empty();
  };
  if (!trigger.own || std::ranges::any_of(system.taps, is_its_local_tap)) return std::nullopt;
  return PlanDefect{"/trigger/own",
                    "only a tap on this machine follows operations: remove `own`, and select the "
                    "pass with `after` and `occurrence`"};
}

Found probe_defect(const FaultRule& rule, const SystemPlan& system) {
  if (rule.probe.empty()) return std::nullopt;
  return registry().at<ProbeKind>(rule.probe).defect(rule, system);
}

// Whether the load leaves room for all faults of the rule.
Found duration_defect(const FaultRule& rule, const Experiment& e) {
  const std::uint64_t load_ms = std::uint64_t{e.workload.duration_s} * 1000;
  if (const auto* every = std::get_if<EveryTrigger>(&rule.trigger)) {
    const std::uint64_t span_ms = load_ms - std::uint64_t{e.workload.undisturbed_s} * 1000;
    if (span_ms / every->every_ms > kMaxRepeats)
      return PlanDefect{
          "/trigger/every_ms",
          "a rule may repeat at most " + std::to_string(kMaxRepeats) + " times: raise every_ms"};
    if (2 * std::uint64_t{every->every_ms} + every->jitter_ms < span_ms) return std::nullopt;
    return PlanDefect{"/trigger/every_ms",
                      "the load after undisturbed_s must be longer than two periods, or no fault "
                      "would be injected: lower every_ms, or raise duration_s"};
  }
  if (rule.probe.empty()) return time_defect(rule, e.workload);
  const std::uint64_t end_ms = std::get<AtTrigger>(rule.trigger).at_ms +
                               victim_sets(rule, *e.system).size() * rule.recover.after_ms;
  if (end_ms < load_ms) return std::nullopt;
  return PlanDefect{"/trigger/at_ms", "this probe lasts until at least " + std::to_string(end_ms) +
                                          " ms, and the load ends before that: raise duration_s"};
}

Found blast_radius_defect(const FaultRule& rule, const Experiment& e) {
  if (rule.target.mode != TargetMode::All || !rule.target.part.empty()) return std::nullopt;
  if (rule.fault->effect == fault::FaultEffect::Slows) return std::nullopt;
  const MemberLimit limit = member_limit(e);
  for (const auto& victims : victim_sets(rule, *e.system)) {
    const auto down = static_cast<std::uint32_t>(std::ranges::count_if(
        victims, [&](const auto& one) { return std::ranges::count(limit.members, one) > 0; }));
    if (down > (rule.probe.empty() ? limit.faults : limit.most))
      return PlanDefect{"", "this fault takes " + counted(down, "member") +
                                " down at once, which is more than the blast radius: write "
                                "`blast_radius: {signers: " +
                                std::to_string(down) + "}` beside `faults` to allow it"};
  }
  return std::nullopt;
}

// See FaultTraits::precedes_restart.
Found crash_defect(const Experiment& e, std::size_t index) {
  const FaultRule& rule = e.faults[index];
  if (!rule.fault->precedes_restart) return std::nullopt;
  const std::string needs = rule.fault->name + " is injected while a killed part is down";
  if (!rule.during_recovery || e.faults[index - 1].fault->effect != fault::FaultEffect::Kills ||
      !e.faults[index - 1].probe.empty())
    return PlanDefect{"/do", needs +
                                 ": in a `sequence`, write it after a SIGKILL or a power-loss, "
                                 "with `during_recovery: true`"};
  const std::vector<std::string> victims = parts_hit_by(e.faults[index - 1], *e.system);
  for (const PartPlan& part : e.system->parts) {
    if (is_restarted_by_others(part) && std::ranges::count(victims, part.name) > 0)
      return PlanDefect{"/do", needs + ", and " + part.name +
                                   " may be restarted by its supervisor: kill another part, or "
                                   "leave it out with `among`"};
  }
  return std::nullopt;
}

Found fault_defect(const Experiment& e, std::size_t index) {
  const FaultRule& rule = e.faults[index];
  const SystemPlan& system = *e.system;
  if (Found defect = target_defect(rule, system)) return defect;
  if (Found defect = trigger_defect(rule, system)) return defect;
  const bool takes_message = rule.fault->effect == fault::FaultEffect::Message;
  if (Found defect = takes_message ? message_defect(rule) : Found{}) return defect;
  if (Found defect = probe_defect(rule, system)) return defect;
  if (Found defect = parts_defect(rule, e)) return defect;
  if (Found defect = part_fault_defect(system, rule)) return defect;
  if (Found defect = blast_radius_defect(rule, e)) return defect;
  if (Found defect = duration_defect(rule, e)) return defect;
  const auto* trigger = std::get_if<PointTrigger>(&rule.trigger);
  if (trigger == nullptr) return std::nullopt;
  if (Found defect = trigger->after.empty() ? Found{} : anchor_defect(trigger->after, system))
    return PlanDefect{"/trigger/after", defect->what};
  const std::vector<MemberPoint> members = member_points(e, index);
  for (const MemberPoint& one : members) {
    if (Found defect = point_defect(one.point, system)) return defect;
  }
  if (Found defect = members.empty() ? point_defect(trigger->point, system) : Found{})
    return defect;
  return own_message_defect(*trigger, system);
}

}  // namespace

std::optional<PlanDefect> system_defect(const Experiment& experiment) {
  if (Found defect = defect_of(*experiment.system))
    return PlanDefect{"/system" + defect->pointer, defect->what};
  if (Found defect = workload_defect(experiment)) return defect;
  if (!experiment.faults.empty() && experiment.faults.front().during_recovery)
    return PlanDefect{"/faults/0/during_recovery", "there is no fault before this one"};
  for (std::size_t i = 0; i < experiment.faults.size(); ++i) {
    Found defect = fault_defect(experiment, i);
    if (!defect) defect = crash_defect(experiment, i);
    if (defect) return PlanDefect{"/faults/" + std::to_string(i) + defect->pointer, defect->what};
  }
  for (const auto& [name, section] : registry().all<SectionKind>()) {
    if (Found defect = section->defect(experiment)) return defect;
  }
  return std::nullopt;
}

}  // namespace roulette::chaos::experiment
