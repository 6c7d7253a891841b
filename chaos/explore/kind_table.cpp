// See kind_table.h. Each kind is one row of table(), and the functions that this row names.
#include "chaos/explore/kind_table.h"

#include <algorithm>
#include <utility>

#include "chaos/explore/workload_cells.h"
#include "common/base/strings.h"

namespace roulette::chaos::explore {
namespace {

using targets::RecoverHow;
using Draft = std::optional<CellDraft>;

constexpr char kKill[] = "SIGKILL";
constexpr char kLateRetry[] = "late-retry";

// ---- ranks, beside those of explored_kind.h ----

constexpr std::uint32_t kAtPromise = 985;        // as kAtEffect, where an operation is accepted
constexpr std::uint32_t kPauseNearEffect = 983;  // a lease ends just before the irreversible step
constexpr std::uint32_t kCutAtEffect = 982;      // the network fails at the irreversible step
constexpr std::uint32_t kQuickFault = 975;       // a crash or a lost message elsewhere
constexpr std::uint32_t kSecondFault = 967;      // during a recovery
constexpr std::uint32_t kSlowFault = 950;        // other pauses and delays
constexpr std::uint32_t kInBackground = 400;     // at a poll or a heartbeat
constexpr std::uint32_t kPerSlowStep = 15, kFarthest = 20, kNearWaits = 3;
// Before a call has had its effect, less can go wrong than before its result is known.
constexpr std::uint32_t kBeforeEffect = 50;

constexpr std::uint32_t kMostDelayMs = 25'000;  // many servers close an idle connection after 30 s
constexpr std::uint32_t kResetForMs = 200;      // long enough to meet the first reconnection

std::uint32_t danger_at(const Place& place, std::uint32_t nearest, std::uint32_t per_call) {
  return place.background ? kInBackground
                          : nearest - per_call * std::min(place.distance, kFarthest);
}

std::uint32_t quick_danger(const Place& place) {
  const bool before = place.step->kind == StepKind::Request;
  if (place.is_effect) return kAtEffect - (before ? kPerQuickStep : 0);
  return danger_at(place, place.distance == 0 ? kAtPromise : kQuickFault, kPerQuickStep) -
         (before && place.distance > 0 ? kBeforeEffect : 0);
}

// ---- rules ----

CellRule signal_rule(CellRule aim, RecoverHow how, std::uint32_t after_ms) {
  aim.form = RuleForm::Signal;
  aim.recover = CellRecovery{how, after_ms};
  return aim;
}

CellRule lasting(CellRule rule, const char* parameter, std::uint32_t ms) {
  rule.parameters[parameter] = ms;
  return rule;
}

CellDraft restart(const Situation& at, std::uint32_t danger) {
  return {{signal_rule(at.aim, RecoverHow::Restart, at.length_ms)}, danger};
}

// What a part has forgotten of an accepted operation shows only when a client asks for it again.
CellDraft with_late_retry(const PlanContext& context, CellDraft draft) {
  if (context.workload.operation.effect == Effect::LaterCall &&
      context.workload.recognises_repeats && context.scope.allows(kLateRetry))
    draft.rules.push_back(
        lasting({.kind = kLateRetry, .target = {TargetKind::Workload, kClientTarget}}, kForMs, 1));
  return draft;
}

CellDraft after_first(const Situation& at, CellRule second) {
  CellDraft out{at.first->rules, at.first->danger == kAtEffect ? kSecondFault : kSlowFault};
  second.during_recovery = true;
  out.rules.push_back(std::move(second));
  return out;
}

// ---- processes ----

Draft kill_cell(const PlanContext& context, const Situation& at) {
  switch (at.site) {
    case Site::Sender:
      return restart(at, quick_danger(at.place));
    case Site::Receiver:
      return restart(at, danger_at(at.place, kOtherVictim, kPerQuickStep));
    case Site::Bystander:
      return restart(at, kOtherVictim);
    case Site::Recovery: {
      CellRule again = at.first->rules.front();
      again.trigger = CellTrigger{at.place.step->point};
      return after_first(at, std::move(again));
    }
    default:
      return with_late_retry(context,
                             restart(at, at.site == Site::Dependency ? kOtherVictim : kOnceEach));
  }
}

Draft terminate_cell(const PlanContext& /*context*/, const Situation& at) {
  if (at.place.background) return std::nullopt;
  return restart(at, danger_at(at.place, kOtherVictim, kPerQuickStep));
}

// A sender that is paused at its request has sent it, so one pause for each call is enough.
Draft pause_cell(const PlanContext& context, const Situation& at) {
  std::uint32_t danger = danger_at(at.place, kSlowFault, kPerSlowStep);
  if (const auto waits = at.place.waits_to_effect; waits && *waits <= kNearWaits)
    danger = kPauseNearEffect - 2 * *waits;
  if (at.site == Site::AnyTime) danger = context.workload.quorum ? kOnceEach : kUnlikely;
  return CellDraft{{signal_rule(at.aim, RecoverHow::Continue, context.scope.pause_ms)}, danger};
}

// ---- disks ----

Draft power_loss_cell(const PlanContext& context, const Situation& at) {
  if (lists(context.observation.not_intercepted, at.victim.name)) return std::nullopt;
  const bool sends = at.place.step != nullptr && lists(at.place.step->senders, at.victim.name);
  std::uint32_t danger =
      kOnceEach + (at.site == Site::LastPromise ? kPerSlowStep : 0) + (sends ? 1 : 0);
  if (at.site == Site::Sync) danger = kOnceEach - kPerQuickStep;
  if (at.site == Site::TimedSync) danger = kAtEffect;
  return with_late_retry(context, restart(at, danger));
}

std::string power_loss_not_planned(const PlanContext& context) {
  const std::vector<std::string>& parts = context.observation.not_intercepted;
  if (parts.empty()) return "";
  return "power loss of " + joined(parts, ", ") + ": system calls cannot be intercepted";
}

template <RecoverHow How>
Draft data_loss_cell(const PlanContext& context, const Situation& at) {
  std::optional<CellRule> crash = crash_rule(context, at.aim, at.length_ms);
  if (!crash) return std::nullopt;
  crash->recover->how = How;
  return CellDraft{{*crash}, kAtEffect};
}

// ---- messages ----

Draft lose_cell(const PlanContext& context, const Situation& at) {
  if (at.site != Site::Recovery) return CellDraft{{at.aim}, quick_danger(at.place) - 1};
  // A lookup that only a recovery makes, and that fails, must not be read as "nothing was done".
  if (has_point(context.observation.steps, at.place.step->point)) return std::nullopt;
  return after_first(at, at.aim);
}

// Unlike after a pause, the sender keeps running and gives up on a call that is carried out all the
// same. A delay counts as an outage of a quorum.
Draft delay_cell(const PlanContext& context, const Situation& at) {
  std::uint32_t delay_ms = std::min(context.scope.pause_ms, kMostDelayMs);
  if (const auto& quorum = context.workload.quorum)
    delay_ms = std::min(delay_ms, quorum->outage_ms / 2);
  std::uint32_t danger = kUnlikely + danger_at(at.place, kSlowFault, kPerSlowStep) / 10;
  if (at.place.is_effect)
    danger = at.place.step->kind == StepKind::Request ? kAtPromise : kSlowFault;
  return CellDraft{{lasting(at.aim, kDelayMs, delay_ms)}, danger};
}

// ---- the client ----

Draft duplicate_cell(const PlanContext& /*context*/, const Situation& at) {
  return CellDraft{{at.aim}, kAtEffect - 2 * kPerQuickStep};
}

Draft late_retry_cell(const PlanContext& context, const Situation& at) {
  return CellDraft{{lasting(at.aim, kForMs, context.scope.pause_ms)}, kOnceEach - 1};
}

// ---- the network ----

CellDraft cut_for(const Situation& at, std::uint32_t for_ms) {
  return {{lasting(at.aim, kForMs, for_ms)}, at.place.is_effect ? kCutAtEffect : kOnceEach - 1};
}

Draft cut_cell(const PlanContext& /*context*/, const Situation& at) {
  return cut_for(at, at.length_ms);
}

Draft reset_cell(const PlanContext& /*context*/, const Situation& at) {
  return cut_for(at, std::min(kResetForMs, at.length_ms));
}

Draft pod_cell(const PlanContext& /*context*/, const Situation& at) {
  return CellDraft{{at.aim}, kOnceEach - 1};
}

// The cells of one situation have this order.
const std::vector<ExploredKind>& table() {
  static const std::vector<ExploredKind> kTable{
      {kKill,
       {Site::Sender, Site::Receiver, Site::Dependency, Site::AnyTime, Site::Bystander,
        Site::Recovery},
       kill_cell,
       KindRole::Crash},
      {"SIGTERM", {Site::Sender}, terminate_cell, KindRole::Stop},
      {"SIGSTOP", {Site::Wait, Site::AnyTime}, pause_cell},
      {"power-loss",
       {Site::Sync, Site::TimedSync, Site::EarlyPromise, Site::LastPromise},
       power_loss_cell,
       KindRole::Disk,
       "",
       power_loss_not_planned},
      {"rolled-back",
       {Site::Data},
       data_loss_cell<RecoverHow::RolledBack>,
       KindRole::Disk,
       " and roll its data back"},
      {"wiped",
       {Site::Data},
       data_loss_cell<RecoverHow::Wiped>,
       KindRole::Disk,
       " and wipe its data"},
      {"lose-request", {Site::Request}, lose_cell},
      {"lose-answer", {Site::Answer, Site::Recovery}, lose_cell},
      {"delay", {Site::SlowCall}, delay_cell},
      {"duplicate", {Site::Client}, duplicate_cell},
      {kLateRetry, {Site::Client}, late_retry_cell, KindRole::LateRetry},
      {"connection-reset", {Site::EffectAnswer}, reset_cell},
      {"partition", {Site::Cut}, cut_cell},
      {"inbound-partition", {Site::EffectRequest}, cut_cell},  // it is carried out, unanswered
      {"black-hole", {Site::EffectRequest}, cut_cell},
      {"evict-pod", {Site::Pods}, pod_cell},
      {"delete-pod", {Site::Pods}, pod_cell}};
  return kTable;
}

}  // namespace

std::vector<const ExploredKind*> explored_kinds(const WorkloadCells& workload) {
  std::vector<const ExploredKind*> out;
  for (const std::vector<ExploredKind>* kinds : {&table(), &workload.kinds}) {
    for (const ExploredKind& kind : *kinds) out.push_back(&kind);
  }
  return out;
}

const ExploredKind* find_kind(const WorkloadCells& workload, const std::string& name) {
  for (const ExploredKind* kind : explored_kinds(workload)) {
    if (kind->name == name) return kind;
  }
  return nullptr;
}

KindRole role_of(const WorkloadCells& workload, const Cell& cell) {
  const ExploredKind* kind = find_kind(workload, kind_of(cell.rules));
  return kind == nullptr ? KindRole::Other : kind->role;
}

bool is_plain_crash(const WorkloadCells& workload, const Cell& cell) {
  return role_of(workload, cell) == KindRole::Crash && !has_fault_in_recovery(cell.rules);
}

bool allows_crash(const experiment::ExploreScope& scope) {
  return scope.allows(kKill);
}

std::optional<CellRule> crash_rule(const PlanContext& context, CellRule aim,
                                   std::uint32_t down_ms) {
  if (!allows_crash(context.scope)) return std::nullopt;
  aim.kind = kKill;
  return signal_rule(std::move(aim), RecoverHow::Restart, down_ms);
}

}  // namespace roulette::chaos::explore
