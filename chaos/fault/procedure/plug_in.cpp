// See plug_in.h.
#include "chaos/fault/procedure/plug_in.h"

#include "chaos/experiment/input_completion.h"
#include "chaos/experiment/retest_keys.h"
#include "chaos/experiment/scope_kind.h"
#include "chaos/fault/procedure/entries.h"
#include "chaos/fault/procedure/procedure_plan.h"
#include "chaos/judge/wording.h"

namespace roulette::chaos::fault::procedure {
namespace {

constexpr judge::Wording kProcedureWording[] = {
    {"procedure-steps-malformed", "its record has no complete list of the programs that were run",
     "The fault's line in `faults.ndjson` is incomplete. Restore the original run folder, or run "
     "the experiment again."},
    {"procedure-not-interrupted", "no program of the procedure was seen to be killed",
     "Interrupt the procedure earlier, while one of its programs still runs."},
    {"procedure-hangs",
     "the `{step}` of {name} did not end within {timeout_ms} ms, although no other fault lasted[; "
     "it wrote: {output}]",
     "Find what it waits for, such as a peer that has restarted or a session that was never "
     "closed. If it is only slow, raise `timeout_ms`."},
    {"procedure-fails",
     "the `{step}` of {name} failed {attempts#time}, although no other fault lasted[; it wrote: "
     "{output}]",
     "Make each step safe to repeat, and keep the old state until the new one is stored."},
    {"procedure-never-worked", "a procedure failed before any other fault: {causes}",
     "Run its command by hand, and fix it."},
    {"procedure-unfinished", "{name} was not completed, and the system may be half changed",
     "Complete or undo it by hand. Let the run last until the procedure has ended."},
    {"nothing-after-procedure", "no operation that was sent after {name} succeeded",
     "Let the load go on for longer after the procedure."},
    {"removal-not-probed", "it was not tested whether {members} can still help to sign",
     "Add `probe: threshold-enforced` after the procedure."},
    {"builds-not-mixed", "no operation succeeded that needed members of both builds",
     "After the first upgrade, add `probe: member-rejoins` for that member."},
    {"nothing-after-upgrade", "no operation that was sent after the upgrade of {parts} succeeded",
     "Let the load go on for longer after the upgrade."},
    {"image-not-changed", "no container was seen to run another image, or one still ran the same",
     "Name an image that differs from the running one, and check that the procedure replaces every "
     "container of its target."},
    {"builds-met", "{parts} ran build {new_build} in place of {old_build}[, beside {beside}]"}};

bool has_procedures(const experiment::SystemPlan& system) {
  return !maintenance_of(system).procedures.empty();
}

bool has_undo(const experiment::SystemPlan& system) {
  return std::ranges::any_of(maintenance_of(system).procedures,
                             [](const auto& named) { return !named.second.undo.empty(); });
}

bool has_upgrades(const experiment::SystemPlan& system) {
  return !maintenance_of(system).upgrades.empty();
}

experiment::RetestKeys procedure_retest_keys() {
  using experiment::KeyRule;
  experiment::RetestKeys out;
  out.rules = {{KeyRule::AtMost,
                "procedures.*.timeout_ms procedures.*.attempts procedures.*.retry_after_ms"},
               {KeyRule::Switch, "procedures.*.repeatable procedures.*.reshares"},
               {KeyRule::Fixed, "procedures.*.removes"},
               {KeyRule::Present, "procedures.* procedures.*.check parts.*.upgrade"},
               {KeyRule::Free, "parts.*.upgrade.command parts.*.upgrade.image"}};
  out.fault_program_keys = {kUpgrade};
  return out;
}

}  // namespace

void register_procedures(experiment::Registry& registry) {
  register_procedure_faults(registry);
  register_upgrade_faults(registry);
  registry.add(kRun, maintenance_section());
  registry.add(kRun, procedure_retest_keys());
  registry.add(kRun, judge::WordingTable{kProcedureWording});
  registry.add(kRun, judge::FaultClaims{state_procedure_claims});
  registry.add(kUpgrade, judge::FaultClaims{state_build_claims});
  registry.add(judge::kQuorumEntry, judge::Resharings{resharings_in});
  // By its name it follows the completion of threshold probes, which lengthens the load.
  registry.add("verify-resharing", experiment::InputCompletion{complete_resharings});
  registry.add(kRun, procedure_cells());
  for (const auto& [name, has_target] :
       {std::pair{kRun, &has_procedures}, std::pair{kUndo, &has_undo},
        std::pair{kInterrupt, &has_procedures}, std::pair{kUpgrade, &has_upgrades},
        std::pair{kDowngrade, &has_upgrades}})
    registry.add(name, experiment::ScopeKind{.name = name, .has_target = has_target});
}

}  // namespace roulette::chaos::fault::procedure
