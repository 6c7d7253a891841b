// See system_kind.h.
#include "chaos/experiment/system_kind.h"

#include <algorithm>

#include "chaos/experiment/fault_rules.h"
#include "chaos/experiment/network_rules.h"
#include "chaos/experiment/part_network_rules.h"
#include "chaos/experiment/read_key.h"
#include "chaos/experiment/system_faults.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/experiment/system_sense.h"
#include "chaos/fault/fault_kind.h"

namespace roulette::chaos::experiment {
namespace {

std::optional<PlanDefect> closing_defect(const json& sequence, const json& faults) {
  const std::size_t closing = sequence.value("closing", 0U);
  if (closing > faults.size())
    return PlanDefect{"/sequence/closing", "it is more than the number of `faults`"};
  if (closing > 0 && faults.at(faults.size() - closing).value("during_recovery", false))
    return PlanDefect{
        "/sequence/closing",
        "the first closing fault has `during_recovery`: count the fault before it too"};
  return std::nullopt;
}

// What must hold before `system` and its faults can be read. The pointer starts at the extension.
std::optional<PlanDefect> system_keys_defect(const json& extension) {
  if (auto defect = workload_keys_defect(extension)) return defect;
  const SystemPlan system = read_system(extension.at("system"));
  const json faults = extension.value("faults", json::array());
  for (std::size_t i = 0; i < faults.size(); ++i) {
    if (const auto defect = fault_keys_defect(faults[i], system, extension.contains("sequence")))
      return PlanDefect{"/faults/" + std::to_string(i) + defect->pointer, defect->what};
  }
  return closing_defect(extension.value("sequence", json::object()), faults);
}

// The report.json of released bundles lists both for every file, and signed plans contain the limit
// of a part that has one of these names. So they never change. No verdict depends on the list.
void set_released_defaults(const json& blast_radius, Experiment& out) {
  out.blast_radius = {{"signer", blast_radius.value("signers", 2U)},
                      {"coordinator", 1},
                      {"ledger", 1},
                      {"etcd", 1},
                      {"bitcoind", 1}};
  out.require = {"no-duplicate-payment",
                 "no-lost-withdrawal",
                 "no-partial-transaction",
                 "idempotency-key-respected",
                 "no-conflicting-signature",
                 "share-has-its-record",
                 "nonce-never-reused",
                 "signing-policy-respected",
                 "quorum-continuity",
                 "safe-refusal",
                 "orderly-stop-finishes",
                 "ledger-replicas-agree",
                 "books-balance",
                 "chain-matches-ledger",
                 "limits-respected"};
}

// A part that others keep running may need its tap after the run.
void make_temporary(SystemPlan& system) {
  const bool starts_all = std::ranges::all_of(system.parts, &PartPlan::is_started_by_run);
  for (PartPlan& part : system.parts) part.temporary = part.is_started_by_run();
  for (TapPlan& tap : system.taps) tap.temporary = tap.temporary || starts_all;
}

void read_own_system(const json& extension, Experiment& out) {
  const auto system = std::make_shared<SystemPlan>(read_system(extension.at("system")));
  out.system = system;
  out.workload.duplicate_share = out.workload.conflict_share = 0;
  system->workload->set_load_defaults(out.workload);
  const json blast_radius = extension.value("blast_radius", json::object());
  read_key(blast_radius, "signers", system->most_members_down);
  read_key(extension, "blast_radius", system->stated_blast_radius);
  set_released_defaults(blast_radius, out);
  read_key(extension, "observe", system->observed);
  if (extension.value("clean_up", false)) make_temporary(*system);
  if (out.sequence)
    system->sequence = SequenceTerms{out.sequence->optional, out.sequence->survey, {}};
  for (std::size_t i = 0; i < out.faults.size(); ++i) {
    const json& object = extension.at("faults").at(i);
    FaultRule& rule = out.faults[i];
    read_system_target(object, *system, rule);
    read_network_keys(object, out, rule);
    system->cuts_taps |= rule.fault->network && !rule.target.tap.empty();
    system->other_instance |= rule.other_instance;
    if (system->sequence && rule.during_recovery) system->sequence->during_recovery.push_back(i);
    rule.recover.after_ms = recovery_delay_ms(out, rule, rule.target.part);
    rule.recover.keeps_down = rule.recover.how == targets::RecoverHow::None ||
                              targets::takes_records(rule.recover.how) ||
                              (rule.gives_delay && rule.recover.after_ms > 0);
  }
}

json step_target(const Experiment& experiment, const std::string& group, std::uint32_t victims) {
  const auto rule = std::ranges::find(experiment.faults, "", &FaultRule::probe);
  std::vector<std::string> parts = rule->target.parts;
  if (group == kLeader) return "leader";
  if (group == kFollower) return "follower";
  if (parts.empty()) return {{"part", group}};
  if (rule->target.mode == TargetMode::One) return "member";
  parts.resize(victims);
  return {{"parts", parts}};
}

}  // namespace

const SubjectKind& own_system_kind() {
  static constexpr SubjectKind kKind{system_schema, system_keys_defect, read_own_system};
  return kKind;
}

std::vector<targets::Victim> SystemPlan::members() const {
  std::vector<targets::Victim> out;
  for (const PartPlan& part : parts) out.emplace_back(part.name, part.name);
  return out;
}

std::optional<PlanDefect> SystemPlan::sites_defect() const {
  return part_sites_defect(*this);
}

std::optional<PlanDefect> SystemPlan::defect(const Experiment& experiment) const {
  return system_defect(experiment);
}

json SystemPlan::step_rule(const Experiment& experiment, const std::string& group,
                           std::uint32_t victims) const {
  return {{"target", step_target(experiment, group, victims)}};
}

}  // namespace roulette::chaos::experiment
