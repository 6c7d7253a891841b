// The faults `upgrade` and `downgrade`: a stop as by SIGTERM, and a start of the other build.
//
// Invariant: no signal is sent unless the part's next start is that of the other build.
#include <memory>

#include "chaos/base/text/quoted_output.h"
#include "chaos/fault/kinds/registration.h"
#include "chaos/fault/procedure/entries.h"
#include "chaos/fault/procedure/procedure_plan.h"

namespace roulette::chaos::fault::procedure {
namespace {

class SwitchBuild final : public FaultKind {
 public:
  SwitchBuild(const char* its_name, const char* its_summary, const char* its_verb,
              const char* timeline)
      : FaultKind({.name = its_name,
                   .summary = its_summary,
                   .proof = "The part was gone, and the record has the command of its next start.",
                   .verb = its_verb,
                   .noun = its_name,
                   .in_timeline = timeline,
                   .effect = FaultEffect::Stops,
                   .targets = {FaultTarget::Part},
                   .recoveries = {targets::RecoverHow::Restart},
                   .one_by_one = true}) {}

  void inject(Injection& run) const override {
    if (run.system == nullptr || !maintenance_of(*run.system).upgrades.contains(run.victim.name))
      return run.give_up("this run has no other build of it");
    const Words& upgraded = maintenance_of(*run.system).upgrades.at(run.victim.name);
    const Words original;
    const bool forward = name == kUpgrade;
    const Status switched = run.victims.switch_build(run.victim, forward ? upgraded : original);
    if (!switched) return run.give_up(switched.error().message);
    const auto part =
        std::ranges::find(run.system->parts, run.victim.name, &experiment::PartPlan::name);
    run.facts.seen.texts[kSeenCommand] =
        quoted_command(forward ? upgraded : part->target.start_words);
    find_fault("SIGTERM")->inject(run);
    if (run.facts.send_result != 0)
      run.report("restart_failed",
                 run.victims.switch_build(run.victim, forward ? original : upgraded));
  }

  void serves(Injection& run) const override {
    FaultKind::serves(run);
    if (!run.over) return;
    run.victims.identify(run.victim, [&run](std::vector<std::string> software) {
      if (!software.empty()) run.facts.seen.lists[kSeenSoftware] = std::move(software);
    });
  }

  [[nodiscard]] std::optional<ProofDefect> defect(const FaultFacts& facts,
                                                  const ProofTerms& /*terms*/) const override {
    if (!facts.seen.texts.contains(kSeenCommand)) return ProofDefect{"no-proof"};
    return not_gone(facts);
  }
};

}  // namespace

void register_upgrade_faults(experiment::Registry& registry) {
  add_fault(registry, std::make_shared<SwitchBuild>(
                          kUpgrade, "Stop each part in turn, and start its `upgrade`.", "Upgrade",
                          "is stopped for an upgrade"));
  add_fault(registry, std::make_shared<SwitchBuild>(
                          kDowngrade, "Stop each upgraded part in turn, and start its old build.",
                          "Roll back", "is stopped for a downgrade"));
}

}  // namespace roulette::chaos::fault::procedure
