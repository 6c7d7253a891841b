// See procedure_plan.h.
#include "chaos/fault/procedure/procedure_plan.h"

#include <algorithm>

#include "chaos/base/text/quoted_output.h"
#include "chaos/experiment/read_key.h"
#include "chaos/experiment/registry.h"
#include "chaos/experiment/schedule.h"
#include "chaos/experiment/system_faults.h"
#include "chaos/fault/fault_kind.h"
#include "chaos/fault/procedure/schema.json.h"
#include "common/base/strings.h"

namespace roulette::chaos::fault::procedure {
namespace {

using experiment::read_key;
using Found = std::optional<PlanDefect>;

ProcedurePlan read_procedure(const json& object) {
  ProcedurePlan out;
  read_key(object, "command", out.command);
  read_key(object, "check", out.check);
  read_key(object, "undo", out.undo);
  read_key(object, "repeatable", out.repeatable);
  read_key(object, "timeout_ms", out.timeout_ms);
  read_key(object, "attempts", out.attempts);
  read_key(object, "retry_after_ms", out.retry_after_ms);
  read_key(object, "removes", out.removes);
  out.reshares = object.value("reshares", false) || !out.removes.empty();
  out.undoes_failure = object.value("on_failure", "") == "undo";
  return out;
}

std::shared_ptr<const experiment::SectionPlan> read_maintenance(const json& system) {
  auto out = std::make_shared<MaintenancePlan>();
  const json procedures = system.value("procedures", json::object());
  for (const auto& [name, object] : procedures.items())
    out->procedures[name] = read_procedure(object);
  for (const auto& [name, part] : system.at("parts").items()) {
    if (!part.contains("upgrade")) continue;
    read_key(part.at("upgrade"), "command", out->upgrades[name].command);
    read_key(part.at("upgrade"), "image", out->upgrades[name].image);
  }
  if (out->procedures.empty() && out->upgrades.empty()) return nullptr;
  return out;
}

// The pointer starts at the procedure.
Found procedure_defect(const ProcedurePlan& plan, const experiment::SystemPlan& system) {
  if (plan.undoes_failure && plan.undo.empty())
    return PlanDefect{"/on_failure", "it needs the command that undoes it: add `undo`"};
  const experiment::QuorumPlan* quorum = system.workload->quorum_plan();
  if (!plan.removes.empty() && (quorum == nullptr || quorum->threshold < 2))
    return PlanDefect{"/removes", "it needs a signing quorum with a threshold of at least 2"};
  if (plan.reshares && quorum == nullptr)
    return PlanDefect{"/reshares", "it needs a signing quorum: add `quorum`, or remove this key"};
  for (const std::string& part : plan.removes) {
    if (std::ranges::count(system.parts, part, &experiment::PartPlan::name) == 0)
      return PlanDefect{"/removes", "there is no part '" + part + "'"};
    if (experiment::is_quorum_member(system, part))
      return PlanDefect{"/removes", "`quorum.parts` lists the members after the procedure: take '" +
                                        part + "' out of it"};
  }
  return std::nullopt;
}

// Empty if the part can have this upgrade.
std::string why_no_upgrade(const UpgradePlan& plan, const experiment::PartPlan& part) {
  const bool takes_command = part.target.upgradable && !part.is_remote();
  if (!takes_command && !part.target.replaces_images)
    return "only a part with `command` on this machine, a Compose service and pods can be "
           "upgraded: for any other, write your deployment's command under `procedures`";
  if (takes_command)
    return plan.command.empty() || !plan.image.empty()
               ? "the run starts this part: write `upgrade: {command: [PROGRAM, ...]}`"
               : "";
  return plan.image.empty() || !plan.command.empty()
             ? "this part runs in containers: write `upgrade: {image: NAME}`"
             : "";
}

Found keys_defect(const MaintenancePlan& plan, const experiment::SystemPlan& system) {
  for (const auto& [name, one] : plan.procedures) {
    if (const Found defect = procedure_defect(one, system))
      return PlanDefect{"/system/procedures/" + name + defect->pointer, defect->what};
  }
  for (const experiment::PartPlan& part : system.parts) {
    if (!plan.upgrades.contains(part.name)) continue;
    if (const std::string why = why_no_upgrade(plan.upgrades.at(part.name), part); !why.empty())
      return PlanDefect{"/system/parts/" + part.name + "/upgrade", why};
  }
  return std::nullopt;
}

// The pointer starts at the rule.
Found rule_defect(const experiment::FaultRule& rule, const experiment::SystemPlan& system) {
  const MaintenancePlan& plan = maintenance_of(system);
  if (rule.fault->name == kUpgrade || rule.fault->name == kDowngrade) {
    for (const std::string& part : experiment::parts_hit_by(rule, system)) {
      if (!plan.upgrades.contains(part))
        return PlanDefect{"/target", "part " + part + " has no other build: add `upgrade` to it"};
    }
  }
  if (rule.fault->workload_target != kTargetKey) return std::nullopt;
  const ProcedurePlan* named = plan.procedure_of(rule.target.workload);
  if (named == nullptr)
    return PlanDefect{"/target", "`procedures` has no " + title_of(rule.target.workload)};
  if (rule.fault->name == kUndo && named->undo.empty())
    return PlanDefect{"/do", title_of(rule.target.workload) + " has no `undo`: add it"};
  return std::nullopt;
}

// Until it is removed, a member rightly helps to reach the threshold.
Found probe_order_defect(const experiment::Experiment& file) {
  const MaintenancePlan& plan = maintenance_of(*file.system);
  const auto removes = [&plan](const experiment::FaultRule& rule) {
    const ProcedurePlan* named = plan.procedure_of(rule.target.workload);
    return named != nullptr && !named->removes.empty() && rule.fault->is_activity;
  };
  // The runs of an exploration keep the result of its first procedure.
  if ((file.sequence && file.sequence->optional) || std::ranges::none_of(file.faults, removes))
    return std::nullopt;
  bool is_removed = false;
  for (const experiment::FaultInstance& one : experiment::draw_schedule(file).instances) {
    const experiment::FaultRule& rule = file.faults.at(one.rule);
    if (removes(rule)) is_removed = rule.fault->name == kRun;
    if (!is_removed && probes_threshold(rule.probe))
      return PlanDefect{"/faults/" + std::to_string(one.rule),
                        "a member that is yet to be removed may help to sign: move this probe "
                        "after the procedure that has `removes`"};
  }
  return std::nullopt;
}

Found maintenance_defect(const experiment::Experiment& file) {
  if (Found defect = keys_defect(maintenance_of(*file.system), *file.system)) return defect;
  for (std::size_t i = 0; i < file.faults.size(); ++i) {
    if (const Found defect = rule_defect(file.faults[i], *file.system))
      return PlanDefect{"/faults/" + std::to_string(i) + defect->pointer, defect->what};
  }
  return probe_order_defect(file);
}

}  // namespace

const ProcedurePlan* MaintenancePlan::procedure_of(const std::string& victim) const {
  for (const auto& [name, plan] : procedures) {
    if (victim == named_victim(kTargetKey, name)) return &plan;
  }
  return nullptr;
}

std::vector<experiment::SectionCommand> MaintenancePlan::commands() const {
  std::vector<experiment::SectionCommand> out;
  for (const auto& [name, plan] : procedures) {
    for (const Words* words : {&plan.command, &plan.check, &plan.undo}) {
      if (!words->empty()) out.push_back({"procedure " + name, *words});
    }
  }
  for (const auto& [part, plan] : upgrades) {
    if (plan.image.empty()) out.push_back({"upgrade of " + part, plan.command});
  }
  return out;
}

void MaintenancePlan::describe(std::map<std::string, std::string>& locations) const {
  for (const auto& [name, plan] : procedures) {
    std::string& text = locations[named_victim(kTargetKey, name)];
    text = "runs: " + quoted_command(plan.command);
    if (!plan.check.empty()) text += "; check: " + quoted_command(plan.check);
    if (!plan.undo.empty()) text += "; undo: " + quoted_command(plan.undo);
  }
  for (const auto& [part, plan] : upgrades)
    locations[part] +=
        "; upgrade: " + (plan.image.empty() ? quoted_command(plan.command) : "image " + plan.image);
}

void MaintenancePlan::add_needs(experiment::PartPlan& part) const {
  if (upgrades.contains(part.name)) part.needs.image = upgrades.at(part.name).image;
}

void MaintenancePlan::add_terms(const experiment::SystemPlan& system, json& terms) const {
  json& own = terms["maintenance"];
  own["procedures"] = json::object();
  for (const auto& [name, plan] : procedures) {
    own["procedures"][named_victim(kTargetKey, name)] = {{"attempts", plan.attempts},
                                                         {"timeout_ms", plan.timeout_ms},
                                                         {"check", !plan.check.empty()},
                                                         {"removes", plan.removes}};
  }
  own["started_by_run"] = json::array();
  for (const experiment::PartPlan& part : system.parts) {
    if (part.is_started_by_run()) own["started_by_run"].push_back(part.name);
  }
}

const MaintenancePlan& maintenance_of(const experiment::SystemPlan& system) {
  static const MaintenancePlan kNone;
  const auto* plan = experiment::section_plan<MaintenancePlan>(system);
  return plan == nullptr ? kNone : *plan;
}

std::string title_of(const std::string& victim) {
  return victim.size() < 2 ? victim : victim.substr(1, victim.size() - 2);
}

bool probes_threshold(const std::string& probe) {
  const auto* kind = experiment::registry().find<experiment::ProbeKind>(probe);
  return kind != nullptr && kind->below_threshold;
}

experiment::SectionKind maintenance_section() {
  return {embedded::kProcedureSchema, read_maintenance, maintenance_defect};
}

}  // namespace roulette::chaos::fault::procedure
