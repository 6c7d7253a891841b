// See cell_drafts.h.
#include "chaos/explore/cell_drafts.h"

#include <algorithm>
#include <utility>

namespace roulette::chaos::explore {
namespace {

constexpr std::uint32_t kQuickFault = 975;    // a crash or a lost message that is not at an effect
constexpr std::uint32_t kSecondFault = 967;   // during a recovery
constexpr std::uint32_t kInBackground = 400;  // at a poll or a heartbeat
constexpr std::uint32_t kFarthest = 20;
// Before a call has had its effect, less can go wrong than before its result is known.
constexpr std::uint32_t kBeforeEffect = 50;

}  // namespace

std::uint32_t danger_at(const FaultPlace& place, std::uint32_t nearest, std::uint32_t per_call) {
  return place.background ? kInBackground
                          : nearest - per_call * std::min(place.distance, kFarthest);
}

std::uint32_t quick_danger(const FaultPlace& place) {
  const bool before = place.step->kind == StepKind::Request;
  if (place.is_effect) return kAtEffect - (before ? kPerQuickStep : 0);
  if (place.is_hand_over) return kAtHandOver - (before ? kPerQuickStep : 0);
  return danger_at(place, place.distance == 0 ? kAtPromise : kQuickFault, kPerQuickStep) -
         (before && place.distance > 0 ? kBeforeEffect : 0);
}

std::uint32_t slow_danger(const FaultPlace& place) {
  return danger_at(place, kSlowFault, kPerSlowStep);
}

CellRule signal_rule(CellRule aim, targets::RecoverHow how, std::uint32_t after_ms) {
  aim.form = RuleForm::Signal;
  aim.recover = CellRecovery{how, after_ms};
  return aim;
}

CellRule with_parameter(CellRule rule, const char* name, std::uint32_t value) {
  rule.parameters[name] = value;
  return rule;
}

std::optional<CellRule> crash_rule(const PlanContext& context, CellRule aim,
                                   std::uint32_t down_ms) {
  const ExploredKind* crash = allowed_kind(context.scope, KindRole::Crash);
  if (crash == nullptr) return std::nullopt;
  aim.kind = crash->name;
  return signal_rule(std::move(aim), targets::RecoverHow::Restart, down_ms);
}

CellDraft restart_cell(const Situation& at, std::uint32_t danger) {
  return {{signal_rule(at.aim, targets::RecoverHow::Restart, at.length_ms)}, danger};
}

CellDraft with_late_retry(const PlanContext& context, CellDraft draft) {
  const ExploredKind* retry = allowed_kind(context.scope, KindRole::LateRetry);
  if (retry != nullptr && context.workload.operation.effect == Effect::LaterCall &&
      context.workload.recognises_repeats)
    draft.rules.push_back(with_parameter(
        {.kind = retry->name, .target = {TargetKind::Workload, kClientTarget}}, kForMs, 1));
  return draft;
}

CellDraft after_first(const Situation& at, CellRule second) {
  CellDraft out{at.first->rules, at.first->danger == kAtEffect ? kSecondFault : kSlowFault};
  second.during_recovery = true;
  out.rules.push_back(std::move(second));
  return out;
}

}  // namespace roulette::chaos::explore
