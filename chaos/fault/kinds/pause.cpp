// SIGSTOP: the victim is paused until it is resumed. That can be as soon as another instance has
// taken its work over, when what the victim remembers is most harmful.
#include <algorithm>
#include <csignal>
#include <string>
#include <vector>

#include "chaos/fault/kinds/built_in.h"
#include "chaos/fault/kinds/irreversible_steps.h"
#include "chaos/fault/kinds/registration.h"
#include "chaos/fault/operation_control.h"

namespace roulette::chaos::fault {
namespace {

constexpr char kPause[] = "SIGSTOP";
constexpr std::uint32_t kPauseNearEffect = 983;  // a lease ends just before the irreversible step
constexpr std::uint32_t kStaleEffect = 20;       // more, if the victim still has to take that step
constexpr std::uint32_t kNearWaits = 3;

// Operations that have waited so long for the paused victim are its work. Those that complete
// earlier did not need it, so their completion shows no takeover.
constexpr char kTakeoverAfterMs[] = "takeover_after_ms";
constexpr char kSeenStalled[] = "stalled";  // the keys of those operations
constexpr std::uint32_t kMostTakeoverAfterMs = 600'000;
constexpr std::uint32_t kStallMarginMs = 1000;  // beyond twice the usual time of an operation
// For the other instance to record its work and release its lock.
constexpr Duration kAfterTakeover = milliseconds(200);

void end_pause(Injection& run, const char* ended_by) {
  if (run.over || run.facts.restarted_us) return;
  if (run.facts.parameters.contains(kTakeoverAfterMs))
    run.facts.seen.texts[kSeenEndedBy] = ended_by;
  // No kernel report says when a part runs again, so the time before the signal is recorded.
  if (!run.victims.reports_exit_status()) {
    run.facts.restarted_us = run.now().us;
    run.log("restarted");
  }
  run.report("restart_failed", run.victims.resume(run.victim));
}

void await_takeover(Injection& run) {
  if (run.over || run.facts.restarted_us) return;
  const auto is_done = [&run](const std::string& key) {
    return run.targets.operations->is_carried_out(key);
  };
  if (!std::ranges::all_of(run.facts.seen.list(kSeenStalled), is_done))
    return run.after(kProgressLook, [&run] { await_takeover(run); });
  run.facts.seen.numbers[kSeenProgressUs] = run.now().us;
  run.after(kAfterTakeover, [&run] { end_pause(run, kEndedByTakeover); });
}

void note_stalled(Injection& run) {
  if (run.over || run.facts.restarted_us || run.targets.operations == nullptr) return;
  const std::vector<std::string> keys = run.targets.operations->waiting({run.facts.sent_us});
  if (keys.empty()) return;
  run.facts.seen.lists[kSeenStalled] = keys;
  await_takeover(run);
}

// A pause that ended early must show the takeover that ended it.
bool shows_its_end(const FaultFacts& facts) {
  const Seen& seen = facts.seen;
  const auto after_ms = facts.parameters.find(kTakeoverAfterMs);
  if (after_ms == facts.parameters.end()) return true;
  const std::string by = seen.texts.contains(kSeenEndedBy) ? seen.texts.at(kSeenEndedBy) : "";
  if (by != kEndedByTakeover) return by == kEndedByLimit;
  const auto taken_us = seen.numbers.find(kSeenProgressUs);
  return !seen.list(kSeenStalled).empty() && taken_us != seen.numbers.end() &&
         taken_us->second >= facts.sent_us + milliseconds(after_ms->second).us &&
         taken_us->second <= facts.restarted_us.value_or(0);
}

class Pause final : public FaultKind {
 public:
  Pause()
      : FaultKind({.name = kPause,
                   .summary = "Pause the process, and resume it with SIGCONT.",
                   .proof = "The kernel reported it stopped, and later running.",
                   .verb = "Pause",
                   .noun = "pause",
                   .in_timeline = "is paused",
                   .rule_key = RuleKey::Signal,
                   .effect = FaultEffect::Pauses,
                   .targets = {FaultTarget::Process, FaultTarget::Part},
                   .recoveries = {targets::RecoverHow::Continue, targets::RecoverHow::None},
                   .parameters = {{.name = kTakeoverAfterMs,
                                   .least = 1,
                                   .most = kMostTakeoverAfterMs,
                                   .optional = true,
                                   .on_cluster = false,
                                   .meaning = "End the pause once the orders that are still unpaid "
                                              "after this time have been paid."}},
                   .last_moment = "continued"}) {}

  void inject(Injection& run) const override { run.sent(run.victims.signal(run.victim, SIGSTOP)); }

  void paused(Injection& run, bool stopped) const override {
    if (!stopped) {
      run.facts.continued = true;
      // A daemon of the built-in cluster can run again some time before it is ready.
      const bool unready = run.victims.reports_exit_status() && !run.victims.serving(run.victim);
      return unready ? run.log(last_moment) : run.recovered(last_moment);
    }
    run.log("stopped");
    run.facts.stopped = true;
    run.over = run.recover.how == targets::RecoverHow::None;
    if (run.over) return run.victims.leave_down(run.victim);
    run.when_recovery_is_due([&run] { end_pause(run, kEndedByLimit); });
    if (const auto ms = run.facts.parameters.find(kTakeoverAfterMs);
        ms != run.facts.parameters.end())
      run.after(milliseconds(ms->second), [&run] { note_stalled(run); });
  }

  void serves(Injection& run) const override {
    if (run.facts.continued) run.recovered("ready");
  }

  // Another fault ended the paused victim.
  bool ended(Injection& run, const targets::End& /*end*/) const override {
    run.over = true;
    return false;
  }

  [[nodiscard]] std::optional<ProofDefect> defect(const FaultFacts& facts,
                                                  const ProofTerms& terms) const override {
    if (facts.stopped && !terms.recovers) return std::nullopt;
    if (facts.stopped && facts.continued) {
      if (shows_its_end(facts)) return std::nullopt;
      return ProofDefect{"takeover-not-shown"};
    }
    if (!terms.exit_status) return ProofDefect{"victim-not-paused"};
    return ProofDefect{facts.stopped ? "not-continued" : "not-stopped"};
  }
};

constexpr judge::Wording kPauseWording[] = {
    {"victim-not-paused", "its target did not pause and resume",
     "Check in the target's log whether it exited or was restarted during the pause, for example "
     "by a health check."},
    {"not-stopped", "the process was not seen to pause",
     "Check in the target's log whether it exited or was restarted during the pause, for example "
     "by a health check."},
    {"not-continued", "the process was not seen to resume",
     "Check in the target's log whether it exited or was restarted during the pause, for example "
     "by a health check."},
    {"takeover-not-shown", "its record shows neither a takeover nor that the pause met its limit"}};

// Nothing where the pause must have its full length: after the effect, no takeover can be seen,
// and while a request is being accepted, it is the client's timeout that has to pass.
std::optional<std::uint32_t> takeover_after_ms(const explore::PlanContext& context,
                                               const explore::Situation& at) {
  const explore::FaultPlace& place = at.place;
  const std::vector<const explore::Step*> effects = irreversible_steps(context.observation);
  if (context.workload.operation.effect != explore::Effect::LaterCall || effects.empty() ||
      !place.waits_to_effect || place.is_effect)
    return std::nullopt;
  const std::uint32_t effect_ms = effects.back()->at_ms;
  const std::uint32_t accepted_ms = context.observation.accepted_ms;
  if (place.step->at_ms <= accepted_ms && accepted_ms < effect_ms) return std::nullopt;
  const std::uint32_t out = 2 * effect_ms + kStallMarginMs;
  return out < at.length_ms ? std::optional(out) : std::nullopt;
}

// A sender that is paused at its request has sent it, so one pause for each call is enough.
std::optional<explore::CellDraft> pause_cell(const explore::PlanContext& context,
                                             const explore::Situation& at) {
  std::uint32_t danger = explore::slow_danger(at.place);
  if (at.place.is_hand_over) danger = explore::kOnceEach;
  if (const auto waits = at.place.waits_to_effect; waits && *waits <= kNearWaits)
    danger =
        kPauseNearEffect - 2 * *waits + (*waits > 0 && !context.workload.quorum ? kStaleEffect : 0);
  if (at.site != explore::Site::Wait) danger = explore::kOnceEach;
  const std::uint32_t length_ms = at.site == explore::Site::Role
                                      ? std::max(context.scope.pause_ms, at.length_ms)
                                      : at.length_ms;
  explore::CellRule pause = explore::signal_rule(at.aim, targets::RecoverHow::Continue, length_ms);
  const auto ms = takeover_after_ms(context, at);
  if (ms && at.site == explore::Site::Wait) pause.parameters[kTakeoverAfterMs] = *ms;
  return explore::CellDraft{{pause}, danger};
}

}  // namespace

void register_pause(experiment::Registry& registry) {
  add_fault(registry, std::make_shared<Pause>(), kPauseWording);
  add_cells(
      registry,
      {kPause, {explore::Site::Wait, explore::Site::Absence, explore::Site::Role}, pause_cell});
}

}  // namespace roulette::chaos::fault
