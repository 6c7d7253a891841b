// SIGSTOP: the victim is paused until it is resumed.
#include <csignal>

#include "chaos/fault/kinds/built_in.h"
#include "chaos/fault/kinds/registration.h"

namespace roulette::chaos::fault {
namespace {

constexpr char kPause[] = "SIGSTOP";
constexpr std::uint32_t kPauseNearEffect = 983;  // a lease ends just before the irreversible step
constexpr std::uint32_t kNearWaits = 3;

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
    run.when_recovery_is_due([&run] {
      if (run.over) return;
      // No kernel report says when a part runs again, so the time before the signal is recorded.
      if (!run.victims.reports_exit_status()) {
        run.facts.restarted_us = run.now().us;
        run.log("restarted");
      }
      run.report("restart_failed", run.victims.resume(run.victim));
    });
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
    if (facts.stopped && (facts.continued || !terms.recovers)) return std::nullopt;
    if (!terms.exit_status) return ProofDefect{"victim-not-paused"};
    return ProofDefect{facts.stopped ? "not-continued" : "not-stopped"};
  }
};

constexpr judge::Wording kPauseWording[] = {
    {"victim-not-paused", "its target did not pause and resume"},
    {"not-stopped", "the process was not seen to pause"},
    {"not-continued", "the process was not seen to resume"}};

// A sender that is paused at its request has sent it, so one pause for each call is enough.
std::optional<explore::CellDraft> pause_cell(const explore::PlanContext& context,
                                             const explore::Situation& at) {
  std::uint32_t danger = explore::slow_danger(at.place);
  if (at.place.is_hand_over) danger = explore::kOnceEach;
  if (const auto waits = at.place.waits_to_effect; waits && *waits <= kNearWaits)
    danger = kPauseNearEffect - 2 * *waits;
  if (at.site == explore::Site::AnyTime)
    danger = context.workload.quorum ? explore::kOnceEach : explore::kUnlikely;
  if (at.site == explore::Site::Role) danger = explore::kOnceEach;
  return explore::CellDraft{
      {explore::signal_rule(at.aim, targets::RecoverHow::Continue, context.scope.pause_ms)},
      danger};
}

}  // namespace

void register_pause(experiment::Registry& registry) {
  add_fault(registry, std::make_shared<Pause>(), kPauseWording);
  add_cells(
      registry,
      {kPause, {explore::Site::Wait, explore::Site::AnyTime, explore::Site::Role}, pause_cell});
}

}  // namespace roulette::chaos::fault
