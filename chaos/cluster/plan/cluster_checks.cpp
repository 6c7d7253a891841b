// See cluster_checks.h.
#include "chaos/cluster/plan/cluster_checks.h"

#include <algorithm>
#include <map>
#include <set>

#include "chaos/base/text/words.h"
#include "chaos/cluster/plan/cluster_shape.h"
#include "chaos/experiment/fault_rules.h"
#include "chaos/experiment/yaml_tree.h"
#include "chaos/fault/fault_kind.h"
#include "common/json/json.h"
#include "common/runtime/kill_point_table.h"

namespace roulette::chaos::cluster {
namespace {

using experiment::AtTrigger;
using experiment::EveryTrigger;
using experiment::Experiment;
using experiment::FaultRule;
using experiment::PointTrigger;
using experiment::RouletteTrigger;
using experiment::Target;
using experiment::TargetMode;
using Found = std::optional<PlanDefect>;  // in a rule, its pointer starts at that rule

Role role_hit_by(const FaultRule& rule) {
  return role_named(rule.target.group);
}

// How many processes the rule can hit at once.
std::uint32_t victims_at_most(const Target& target, std::uint32_t count) {
  if (!target.index.empty()) return static_cast<std::uint32_t>(target.index.size());
  switch (target.mode) {
    case TargetMode::One:
      return 1;
    case TargetMode::All:
      return count;
    case TargetMode::Fixed:
      return target.value;
    case TargetMode::FixedPercent:
    case TargetMode::RandomMaxPercent:
      return count * std::min(target.value, 100u) / 100;
  }
  return 0;
}

Found trigger_defect(const FaultRule& rule, const Experiment& e) {
  const ClusterPlan& plan = cluster_plan(e);
  const auto known = runtime::list_kill_points(facts_of(plan).interactive);
  if (const auto* point = std::get_if<PointTrigger>(&rule.trigger)) {
    const auto found = std::find_if(known.begin(), known.end(),
                                    [&](const auto& k) { return k.point == point->point; });
    if (found == known.end()) {
      return PlanDefect{"/trigger/point",
                        "unknown point '" + point->point + "': see `roulette killpoints" +
                            (plan.scheme == "frost" ? "" : " --scheme " + plan.scheme) + "`"};
    }
    if (found->when == runtime::PointWhen::AtTime) {
      return PlanDefect{
          "/trigger/point",
          "'" + point->point +
              "' is the name recorded for timed faults, not a kill point: use at_ms or every_ms"};
    }
    if (point->process && (point->process->group != role_name(found->role) ||
                           process_of(*point->process).index >= instances_of(plan, found->role))) {
      return PlanDefect{
          "/trigger/process",
          "'" + point->process->name +
              "' is not a process that reaches this point: see `roulette killpoints`"};
    }
  }
  if (const auto* roulette = std::get_if<RouletteTrigger>(&rule.trigger)) {
    for (const std::string& glob : roulette->points) {
      const bool any = std::any_of(known.begin(), known.end(), [&](const auto& k) {
        return k.when != runtime::PointWhen::AtTime && k.role == role_hit_by(rule) &&
               glob_match(glob, k.point);
      });
      if (!any) {
        return PlanDefect{"/trigger/roulette/points", "'" + glob + "' matches no point of role " +
                                                          role_name(role_hit_by(rule))};
      }
    }
  }
  return experiment::time_defect(rule, e.workload);
}

constexpr char kNotOurEtcd[] =
    "this fault targets etcd, but the tool did not start these etcd members and cannot signal "
    "them. Remove the fault, or run without --etcd URL";

bool has_token(const ClusterPlan& cluster) {
  return key_in_token(cluster) || cluster.vault == "token";
}

// One at a time, and only where the signers can make new shares themselves.
Found renewal_defect(const FaultRule& rule, std::uint32_t victims, const Experiment& e) {
  const ClusterPlan& plan = cluster_plan(e);
  const bool once = std::holds_alternative<AtTrigger>(rule.trigger) ||
                    std::holds_alternative<PointTrigger>(rule.trigger);
  const auto others = std::count_if(e.faults.begin(), e.faults.end(), [](const FaultRule& other) {
    return other.recover.how == targets::RecoverHow::Renewed;
  });
  if (role_hit_by(rule) != Role::Signer || victims != 1 || !once || others != 1)
    return PlanDefect{"",
                      "only one signer per run can recover as `renewed`, and only once: use one "
                      "victim, with a point or at_ms"};
  for (const FaultRule& other : e.faults) {
    const bool signs =
        role_hit_by(other) == Role::Signer || role_hit_by(other) == Role::Coordinator;
    const targets::RecoverHow how = other.recover.how;
    const bool stays_away = how == targets::RecoverHow::None || how == targets::RecoverHow::Wiped ||
                            how == targets::RecoverHow::RolledBack;
    if (signs && stays_away)
      return PlanDefect{"/recover",
                        "recovering a signer as `renewed` needs all other signers and "
                        "coordinators: remove the faults after which one does not restart"};
  }
  if (plan.scheme == "frost" && plan.vault == "file") return std::nullopt;
  return PlanDefect{"/recover", "`renewed` requires scheme frost with `vault: file`"};
}

// By what signers keep who made their key together, and by what they remember of it.
Found backup_defect(const FaultRule& rule, const Experiment& e) {
  const ClusterPlan& plan = cluster_plan(e);
  if (role_hit_by(rule) != Role::Signer)
    return PlanDefect{
        "/target", "only a signer can recover as `restored`: change the target or `recover.how`"};
  if (plan.keys != "dkg")
    return PlanDefect{"/recover",
                      "`restored` needs the signer's host key and recovery data, which a dealer "
                      "does not create: set `cluster: {keys: dkg}`"};
  for (const FaultRule& other : e.faults) {
    const targets::RecoverHow how = other.recover.how;
    if (role_hit_by(other) == Role::Signer && targets::takes_records(how) &&
        how != targets::RecoverHow::Restored)
      return PlanDefect{"/recover",
                        "`restored` needs the signer's journal and the original key shares, so "
                        "no signer in the same run can recover as `" +
                            std::string(targets::recover_name(how)) +
                            "`: put the two faults in separate files"};
  }
  return std::nullopt;
}

Found rule_defect(const FaultRule& rule, const Experiment& e) {
  const ClusterPlan& plan = cluster_plan(e);
  if (role_hit_by(rule) == Role::Etcd && plan.log == kRemoteEtcd)
    return PlanDefect{"/target", kNotOurEtcd};
  const std::uint32_t count = instances_of(plan, role_hit_by(rule));
  const std::uint32_t victims = victims_at_most(rule.target, count);
  const std::string role = role_name(role_hit_by(rule));
  for (const std::uint16_t index : rule.target.index) {
    if (index >= count) {
      return PlanDefect{"/target/index", "there is no " + role + "-" + std::to_string(index) +
                                             ": the cluster has " + std::to_string(count)};
    }
  }
  if (victims > count) {
    return PlanDefect{"/target", std::to_string(victims) + " victims of role " + role +
                                     ", but the cluster has " + std::to_string(count)};
  }
  if (victims == 0) return PlanDefect{"/target", "this target selects no process"};
  const std::uint32_t budget = experiment::most_down(e, role);
  if (victims > budget && !rule.over_budget && rule.fault->network != fault::NetworkAction::Delay) {
    return PlanDefect{"/target", std::to_string(victims) +
                                     " victims at once exceed the blast radius (" + role + ": " +
                                     std::to_string(budget) +
                                     "): use fewer, or allow it with `over_budget: true`"};
  }
  if (rule.fault->applies_to(fault::FaultTarget::Token) &&
      (role_hit_by(rule) != Role::Signer || !has_token(plan)))
    return PlanDefect{"/signal", rule.fault->name +
                                     " requires a signer with a token: use scheme hsm, or "
                                     "vault token (which uses the token only at startup)"};
  if (Found defect = experiment::kind_defect(rule)) return defect;
  if (rule.recover.how == targets::RecoverHow::Renewed)
    if (Found defect = renewal_defect(rule, victims, e)) return defect;
  if (rule.recover.how == targets::RecoverHow::Restored)
    if (Found defect = backup_defect(rule, e)) return defect;
  const bool has_records = role_hit_by(rule) == Role::Signer || role_hit_by(rule) == Role::Ledger;
  if (targets::takes_records(rule.recover.how) && !has_records) {
    return PlanDefect{
        "",
        "`wiped` and `rolled-back` apply only to a signer or ledger that is killed (SIGKILL, "
        "SIGTERM, power-loss); `renewed` and `restored` apply only to a killed signer"};
  }
  return trigger_defect(rule, e);
}

// A site is checked like one rule for each of its roles.
Found site_rule_defect(const FaultRule& rule, const Experiment& e) {
  if (!std::holds_alternative<AtTrigger>(rule.trigger) &&
      !std::holds_alternative<EveryTrigger>(rule.trigger))
    return PlanDefect{"/trigger", "a site can only be hit at a time: write `at_ms`"};
  std::map<Role, std::vector<std::uint16_t>> by_role;
  for (const targets::Victim& victim : rule.target.processes) {
    const ProcessName process = process_of(victim);
    by_role[process.role].push_back(process.index);
  }
  for (const auto& [role, index] : by_role) {
    FaultRule of_role = rule;
    of_role.target.group = role_name(role);
    of_role.target.index = index;
    if (Found defect = rule_defect(of_role, e)) return defect;
  }
  return std::nullopt;
}

}  // namespace

Found unplaced_defect(const ClusterPlan& plan) {
  std::set<std::string> placed;
  for (const auto& [site, members] : plan.sites.members)
    placed.insert(members.begin(), members.end());
  if (placed.empty()) return std::nullopt;
  for (const ProcessName& process : processes_of(plan)) {
    if (!placed.contains(process.text()))
      return PlanDefect{"/sites", process.text() + " is at no site: list every process once"};
  }
  return std::nullopt;
}

Found cluster_rule_keys_defect(const json& rule) {
  const json target = rule.value("target", json::object());
  if (!target.contains("role") && !target.contains("site"))
    return PlanDefect{"/target", "missing key 'role'"};
  if (rule.contains("signal") == rule.contains("do"))
    return PlanDefect{"", rule.contains("do") ? "write only one of `signal` and `do`"
                                              : "missing key 'signal', or 'do' for the network"};
  return std::nullopt;
}

Found cluster_defect(const Experiment& file) {
  const ClusterPlan& plan = cluster_plan(file);
  if (const Status shape = check_shape(plan); !shape)
    return PlanDefect{"/cluster/threshold", shape.error().message};
  if (const Status log = check_log(plan); !log)
    return PlanDefect{"/cluster/log", log.error().message};
  if (plan.token_timeout_ms != ClusterPlan().token_timeout_ms && !has_token(plan))
    return PlanDefect{"/cluster/token_patience_ms",
                      "no signer of this cluster has a token: use scheme hsm, or vault token"};
  for (const std::string& id : file.require) {
    if (!facts_of(plan).interactive && std::ranges::count(kInteractiveInvariants, id) > 0)
      return PlanDefect{"/require", id + " applies only to scheme dkls: remove it"};
  }
  if (Found defect = experiment::load_defect(file.workload)) return defect;
  if (file.expect == experiment::Expectation::Duplicate && file.workload.idempotency)
    return PlanDefect{"/expect",
                      "`duplicate` can only be expected with `workload: {idempotency: off}`"};
  for (std::size_t i = 0; i < file.faults.size(); ++i) {
    const auto check = file.faults[i].target.processes.empty() ? rule_defect : site_rule_defect;
    if (const Found defect = check(file.faults[i], file))
      return PlanDefect{"/faults/" + std::to_string(i) + defect->pointer, defect->what};
  }
  return std::nullopt;
}

Result<Experiment> on_remote_etcd(const Experiment& file) {
  // A file with `system` is refused at the end, for its `cluster`.
  const std::string log = file.system ? "etcd" : cluster_plan(file).log;
  if (log == kRemoteEtcd) return file;
  const auto refuse = [&](int line, const std::string& what) {
    return experiment::error_at(file.path, line, what);
  };
  if (log != "etcd")
    return refuse(1, "log: " + log + " does not use etcd: run it without --etcd URL");
  for (const FaultRule& rule : file.faults)
    if (role_hit_by(rule) == Role::Etcd) return refuse(rule.line, kNotOurEtcd);
  json document;
  const Result<experiment::LineMap> lines = experiment::parse_yaml(file.text, file.path, document);
  if (!lines) return lines.error();
  json& extension = document.at(json::json_pointer("/extensions/0"));
  extension["cluster"]["log"] = kRemoteEtcd;
  extension["cluster"].erase("etcd");
  if (extension.contains("blast_radius")) extension["blast_radius"].erase("etcd");
  return experiment::parse_experiment(document.dump(1) + "\n", file.path);
}

}  // namespace roulette::chaos::cluster
