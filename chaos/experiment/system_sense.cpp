// Sense of an experiment on somebody's own system: see system_sense.h.
#include "chaos/experiment/system_sense.h"

#include <algorithm>

#include "chaos/experiment/fault_rules.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/fault/fault_kind.h"
#include "common/base/strings.h"

namespace roulette::chaos {
namespace {

using Found = std::optional<PlanDefect>;

template <class Named>
bool has(const std::vector<Named>& all, const std::string& name) {
  return std::any_of(all.begin(), all.end(), [&](const Named& one) { return one.name == name; });
}

template <class Named>
std::string listed(const std::vector<Named>& all) {
  return all.empty() ? "none" : joined(all, ", ", &Named::name);
}

Found workload_defect(const Experiment& e) {
  const WorkloadPlan& w = e.workload;
  if (Found defect = load_defect(w)) return defect;
  if (e.system->signing) return std::nullopt;
  if (w.duplicate_share > 0 && !e.system->payment.request.names_payment())
    return PlanDefect{"/workload/duplicate_share",
                      "the payment's request names no {id}: asked "
                      "twice, a service would rightly pay twice"};
  if (w.min_amount_sat <= 2 * e.system->payment.fee_from_amount_sat)
    return PlanDefect{"/workload/min_amount_sat",
                      "of so little, fee_from_amount_sat may take half: one payment could not be "
                      "told from two"};
  return std::nullopt;
}

// "`do: lose-request` or `do: lose-answer`"
std::string faults_of_taps() {
  std::string out;
  for (const auto& kind : fault_table()) {
    if (kind->applies_to(FaultTarget::Tap))
      out += (out.empty() ? "`do: " : " or `do: ") + kind->name + "`";
  }
  return out;
}

// Who is struck, and whether that can be done to it.
Found target_defect(const FaultRule& rule, const Experiment& e, const std::string& at) {
  const Target& target = rule.target;
  if (target.part.empty() == target.tap.empty())
    return PlanDefect{at + "/target",
                      "a fault strikes one part, or one tap: write {part: NAME} or "
                      "{tap: NAME}, or `sender` for the part that sent the message"};
  if (target.tap.empty() && !rule.fault->applies_to(FaultTarget::Part))
    return PlanDefect{at + "/do",
                      rule.fault->name + " is a fault of a tap: write `target: {tap: NAME}`"};
  if (target.part.empty() && !rule.fault->applies_to(FaultTarget::Tap))
    return PlanDefect{
        at + "/signal",
        "a tap is not ended, for your program would be cut off: write " + faults_of_taps()};
  if (target.part.empty() && !has(e.system->taps, target.tap))
    return PlanDefect{at + "/target/tap",
                      "there is no tap '" + target.tap + "'; there are: " + listed(e.system->taps)};
  if (rule.fault->effect == FaultEffect::Pauses && e.system->taps.empty())
    return PlanDefect{at + "/signal",
                      "a pause needs a tap, which lets the part go on if the run dies: "
                      "add one under `taps`"};
  if (Found defect = kind_defect(rule)) return PlanDefect{at + defect->pointer, defect->what};
  return std::nullopt;
}

// A fault of a tap acts on the message that it waited for.
Found message_defect(const FaultRule& rule, const std::string& at) {
  const auto* trigger = std::get_if<PointTrigger>(&rule.trigger);
  const std::string& side = rule.fault->message_side;
  const auto point = trigger == nullptr ? std::nullopt : parse_tap_point(trigger->point);
  if (point && point->tap == rule.target.tap &&
      (side.empty() || point->answer == (side == "answer")))
    return std::nullopt;
  return PlanDefect{at + "/trigger",
                    rule.fault->name +
                        " takes the message that it waits for: write point: " + rule.target.tap +
                        ".METHOD." + (side.empty() ? "answer" : side) + ".before"};
}

// An objective that the run's own waiting would miss.
Found objective_defect(const FaultRule& rule, const Experiment& e, const std::string& at) {
  for (const PartPlan& part : e.system->parts) {
    if ((part.name != rule.target.part && rule.target.part != kSender) || !part.returns_within_ms ||
        !rule.fault->ends_victim() ||
        recovery_delay_ms(e, rule, part.name) < *part.returns_within_ms)
      continue;
    return PlanDefect{at + "/target/part",
                      "the run itself waits " + std::to_string(rule.recover.after_ms) +
                          " ms before it starts " + part.name + ", whose returns_within_ms is " +
                          std::to_string(*part.returns_within_ms) +
                          ": write a shorter `recover: {how: restart, after_ms: ...}`"};
  }
  return std::nullopt;
}

Found sender_defect(const FaultRule& rule, const std::string& at) {
  const bool at_message = std::holds_alternative<PointTrigger>(rule.trigger);
  const bool targets_sender = rule.target.part == kSender;
  if (targets_sender && !at_message)
    return PlanDefect{at + "/target",
                      "only a message has a sender: trigger this fault by a `point`, or write "
                      "`target: {part: NAME}`"};
  if (rule.other_instance && (!at_message || targets_sender || rule.target.part.empty()))
    return PlanDefect{at + "/other_instance",
                      "other_instance applies only to a fault with `target: {part: NAME}` and a "
                      "`point`: leave it out"};
  return std::nullopt;
}

Found fault_defect(const FaultRule& rule, const Experiment& e, const std::string& at) {
  if (Found defect = target_defect(rule, e, at)) return defect;
  if (Found defect = sender_defect(rule, at)) return defect;
  if (!rule.target.tap.empty()) return message_defect(rule, at);
  if (rule.target.part != kSender && !has(e.system->parts, rule.target.part))
    return PlanDefect{at + "/target/part", "there is no part '" + rule.target.part +
                                               "'; there are: " + listed(e.system->parts)};
  if (Found defect = time_defect(rule, e.workload))
    return PlanDefect{at + defect->pointer, defect->what};
  if (Found defect = objective_defect(rule, e, at)) return defect;
  const auto* trigger = std::get_if<PointTrigger>(&rule.trigger);
  if (trigger == nullptr) return std::nullopt;
  const auto point = parse_tap_point(trigger->point);
  if (!point)
    return PlanDefect{at + "/trigger/point", "'" + trigger->point +
                                                 "' is no message: write TAP.METHOD.request.before "
                                                 "or TAP.METHOD.answer.before"};
  if (!has(e.system->taps, point->tap))
    return PlanDefect{at + "/trigger/point",
                      "there is no tap '" + point->tap + "'; there are: " + listed(e.system->taps)};
  const TapPlan& tap = *std::ranges::find(e.system->taps, point->tap, &TapPlan::name);
  if (std::string why = tap_point_defect(tap, *point); !why.empty())
    return PlanDefect{at + "/trigger/point", std::move(why)};
  return std::nullopt;
}

}  // namespace

std::optional<PlanDefect> system_defect(const Experiment& experiment) {
  if (Found defect = defect_of(*experiment.system))
    return PlanDefect{"/system" + defect->pointer, defect->what};
  if (Found defect = workload_defect(experiment)) return defect;
  for (std::size_t i = 0; i < experiment.faults.size(); ++i) {
    const std::string at = "/faults/" + std::to_string(i);
    if (Found defect = fault_defect(experiment.faults[i], experiment, at)) return defect;
  }
  return std::nullopt;
}

}  // namespace roulette::chaos
