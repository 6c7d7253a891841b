// SIGTERM: the victim is asked to stop, and killed if it takes too long (rule orderly-stop).
#include <csignal>

#include "chaos/fault/kinds/built_in.h"
#include "chaos/fault/kinds/registration.h"
#include "common/wire/limits.h"

namespace roulette::chaos::fault {
namespace {

constexpr char kTerminate[] = "SIGTERM";
constexpr Duration kGrace = limits::kDrain + seconds(2);

class Terminate final : public FaultKind {
 public:
  Terminate()
      : FaultKind({.name = kTerminate,
                   .summary = "Ask the process to stop; kill it after 5 seconds.",
                   .proof = "It logged its shutdown and exited with 0, or was killed; a part is "
                            "gone.",
                   .verb = "Stop",
                   .noun = "kill",
                   .in_timeline = "is asked to stop",
                   .rule_key = RuleKey::Signal,
                   .effect = FaultEffect::Stops,
                   .targets = {FaultTarget::Process, FaultTarget::Part},
                   .recoveries = restarts()}) {}

  void inject(Injection& run) const override {
    run.sent(run.victims.signal(run.victim, SIGTERM));
    run.after(run.victims.grace_period(run.victim).value_or(kGrace), [&run] {
      if (run.over || run.facts.reaped_us) return;
      run.facts.escalated = true;
      // A victim that ended just now is proven by how it ended.
      [[maybe_unused]] const int sent = run.victims.signal(run.victim, SIGKILL);
    });
  }

  [[nodiscard]] std::optional<ProofDefect> defect(const FaultFacts& facts,
                                                  const ProofTerms& terms) const override {
    if (!terms.exit_status || facts.escalated) return not_killed(facts, terms);
    // etcd and the node have no control channel to report their shutdown, so their exit has to do.
    // etcd's last act is to send itself the signal again (pkg/osutil).
    if (terms.group == "etcd" && facts.wtermsig == SIGTERM) return std::nullopt;
    const bool reports = terms.group != "etcd" && terms.group != "bitcoind";
    if (reports && !facts.shutdown_started) return ProofDefect{"no-shutdown-started"};
    if (facts.exit_code != 0) return ProofDefect{"no-clean-exit"};
    return std::nullopt;
  }
};

constexpr judge::Wording kTerminateWording[] = {
    {"no-shutdown-started", "the process logged no shutdown_started event"},
    {"no-clean-exit", "the process was not seen to exit with 0",
     "Read the process's log for why it did not exit with 0 after SIGTERM."}};

// Every deployment sends it. A handler that cancels its work does harm where a result is due.
std::optional<explore::CellDraft> terminate_cell(const explore::PlanContext& /*context*/,
                                                 const explore::Situation& at) {
  constexpr std::uint32_t kAwayFromEffect = 40;  // a kill at the same place does most of its harm
  if (at.site != explore::Site::Sender)
    return explore::restart_cell(at, explore::kOnceEach - kAwayFromEffect);
  if (!at.place.is_effect && !(at.place.is_hand_over && is_wait(*at.place.step)))
    return std::nullopt;
  return explore::restart_cell(
      at, explore::quick_danger(at.place) - (at.place.is_effect ? 2 : kAwayFromEffect));
}

}  // namespace

void register_terminate(experiment::Registry& registry) {
  using enum explore::Site;
  add_fault(registry, std::make_shared<Terminate>(), kTerminateWording);
  add_cells(registry,
            {kTerminate, {Sender, AnyTime, Role}, terminate_cell, explore::KindRole::Stop});
}

}  // namespace roulette::chaos::fault
