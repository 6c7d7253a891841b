// SIGKILL: the victim ends without running another instruction.
#include <csignal>
#include <utility>

#include "chaos/fault/kinds/built_in.h"
#include "chaos/fault/kinds/registration.h"

namespace roulette::chaos::fault {
namespace {

constexpr char kKill[] = "SIGKILL";
constexpr std::uint32_t kDeadForLong = explore::kAtEffect + 10;

class Kill final : public FaultKind {
 public:
  Kill()
      : FaultKind({.name = kKill,
                   .summary = "Kill the process.",
                   .proof = "It died of signal 9; a part is gone.",
                   .verb = "Kill",
                   .noun = "kill",
                   .in_timeline = "is killed",
                   .rule_key = RuleKey::Signal,
                   .effect = FaultEffect::Kills,
                   .targets = {FaultTarget::Process, FaultTarget::Part},
                   .recoveries = restarts()}) {}

  void inject(Injection& run) const override {
    run.sent(run.recover.keeps_down ? run.victims.kill_and_keep_down(run.victim)
                                    : run.victims.signal(run.victim, SIGKILL));
  }

  [[nodiscard]] std::optional<ProofDefect> defect(const FaultFacts& facts,
                                                  const ProofTerms& terms) const override {
    return not_killed(facts, terms);
  }
};

constexpr judge::Wording kKillWording[] = {
    {"not-killed", "the process was not seen to die of signal 9",
     "Check in the target's log whether it had already exited, and that the run may signal it."}};

std::optional<explore::CellDraft> kill_cell(const explore::PlanContext& context,
                                            const explore::Situation& at) {
  using explore::Site;
  switch (at.site) {
    case Site::Absence: {
      const auto stays_down = [&at](const explore::ExploredPart& part) {
        return part.can_stay_down || part.name != at.victim.name;
      };
      if (!std::ranges::all_of(context.topology.parts, stays_down)) return std::nullopt;
      return explore::restart_cell(at, kDeadForLong);
    }
    case Site::Round:
      return explore::restart_cell(at, explore::kAtEffect - (at.place.is_effect ? 0 : 1));
    case Site::Sender:
      return explore::restart_cell(at, explore::quick_danger(at.place));
    case Site::Receiver:
      return explore::restart_cell(
          at, explore::danger_at(at.place, explore::kOtherVictim, explore::kPerQuickStep));
    case Site::Bystander:
      return explore::restart_cell(at, explore::kOtherVictim);
    case Site::Dependency:
      return explore::with_late_retry(context, explore::restart_cell(at, explore::kOtherVictim));
    case Site::Recovery: {
      explore::CellRule again = at.first->rules.front();
      again.trigger = explore::CellTrigger{at.place.step->point};
      return explore::after_first(at, std::move(again));
    }
    case Site::ProvokedSender:
      return explore::after_first(at, explore::restart_cell(at, 0).rules.front());
    default:
      return explore::with_late_retry(context, explore::restart_cell(at, explore::kOnceEach));
  }
}

}  // namespace

void register_kill(experiment::Registry& registry) {
  using enum explore::Site;
  add_fault(registry, std::make_shared<Kill>(), kKillWording);
  add_cells(registry, {kKill,
                       {Absence, Round, Sender, Receiver, Dependency, AnyTime, Bystander, Recovery,
                        ProvokedSender, Role},
                       kill_cell,
                       explore::KindRole::Crash});
}

}  // namespace roulette::chaos::fault
