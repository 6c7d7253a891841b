// See cluster_keys.h.
#include "chaos/cluster/plan/cluster_keys.h"

#include <algorithm>
#include <iterator>

#include "chaos/cluster/plan/cluster_shape.h"
#include "chaos/cluster/plan/experiment.schema.json.h"
#include "chaos/cluster/plan/starter.yaml.h"
#include "chaos/experiment/fault_keys.h"
#include "chaos/experiment/network_rules.h"
#include "chaos/experiment/read_key.h"
#include "chaos/fault/fault_kind.h"
#include "common/crypto/schemes.h"
#include "common/runtime/kill_point_table.h"

namespace roulette::chaos::cluster {
namespace {

using experiment::Experiment;
using experiment::FaultRule;
using experiment::PointTrigger;
using experiment::read_key;
using experiment::RouletteTrigger;
using experiment::Target;
using experiment::TargetMode;
using experiment::Trigger;

Target read_target(const json& object) {
  Target target;
  read_key(object, "role", target.group);
  read_key(object, "value", target.value);
  read_key(object, "index", target.index);
  std::string mode = "one";
  read_key(object, "mode", mode);
  if (mode == "all") target.mode = TargetMode::All;
  if (mode == "fixed") target.mode = TargetMode::Fixed;
  if (mode == "fixed-percent") target.mode = TargetMode::FixedPercent;
  if (mode == "random-max-percent") target.mode = TargetMode::RandomMaxPercent;
  return target;
}

// Of "signer-3".
ProcessName process_named(const std::string& name) {
  const auto dash = name.rfind('-');
  const int index = std::min(std::stoi(name.substr(dash + 1, 5)), 65535);
  return {role_named(name.substr(0, dash)), static_cast<std::uint16_t>(index)};
}

// A list of names spreads the processes over them, as `roulette deploy` does over hosts.
experiment::SitePlan read_cluster_sites(json object, const ClusterPlan& plan) {
  if (const json names = object.value("sites", json::object()); names.is_array()) {
    json members = json::object();
    for (const ProcessName& process : processes_of(plan))
      members[names.at(process.index % names.size()).get<std::string>()].push_back(process.text());
    object["sites"] = members;
  }
  return experiment::read_sites(object);
}

std::vector<targets::Victim> processes_at(const ClusterPlan& plan, const std::string& site) {
  const auto found = plan.sites.members.find(site);
  if (found == plan.sites.members.end()) return {};
  std::vector<targets::Victim> out;
  for (const ProcessName& process : processes_of(plan)) {
    if (std::ranges::count(found->second, process.text()) > 0) out.emplace_back(process);
  }
  return out;
}

void read_cluster(const json& object, ClusterPlan& plan) {
  read_key(object, "scheme", plan.scheme);
  read_key(object, "keys", plan.keys);
  read_key(object, "vault", plan.vault);
  read_key(object, "client_signatures", plan.client_signatures);
  std::optional<std::uint16_t> signers, threshold;
  if (object.contains("signers")) signers = object.at("signers").get<std::uint16_t>();
  if (object.contains("threshold")) threshold = object.at("threshold").get<std::uint16_t>();
  set_shape(plan, signers, threshold);
  read_key(object, "log", plan.log);
  set_log(plan);
  read_key(object, "coordinators", plan.coordinators);
  read_key(object, "ledgers", plan.ledgers);
  read_key(object, "etcd", plan.etcd);
  read_key(object, "chain", plan.chain);
  read_key(object, "nodes", plan.nodes);
  read_key(object, "block_interval_ms", plan.block_interval_ms);
  read_key(object, "snapshot_interval", plan.snapshot_interval);
  read_key(object, "token_patience_ms", plan.token_timeout_ms);
  plan.sites = read_cluster_sites(object, plan);
}

// An interactive scheme commits to its nonces in round 1, so the points of nonces name that round.
void move_nonce_points(Trigger& trigger, const std::string& scheme) {
  const crypto::SchemeKind* kind = crypto::scheme_by_name(scheme);
  if (kind == nullptr || !kind->facts().interactive) return;
  const auto move = [](std::string& point) {
    for (const std::string_view subject : runtime::kNonceSubjects) {
      const std::size_t at = point.find(subject);
      if (at != std::string::npos) point.replace(at, subject.size(), "round1");
    }
  };
  if (auto* one = std::get_if<PointTrigger>(&trigger)) move(one->point);
  if (auto* drawn = std::get_if<RouletteTrigger>(&trigger))
    std::ranges::for_each(drawn->points, move);
}

// Whomever the rule names, or may draw.
void watch_for_power_loss(const FaultRule& rule, ClusterPlan& plan) {
  if (!rule.fault->watches_writes) return;
  const Target& target = rule.target;
  const Role role = role_named(target.group);
  for (const targets::Victim& one : target.processes) plan.lose_power.insert(process_of(one));
  for (const std::uint16_t index : target.index) plan.lose_power.insert({role, index});
  for (std::uint16_t i = 0; target.index.empty() && i < instances_of(plan, role); ++i)
    plan.lose_power.insert({role, i});
}

void read_rule(const json& object, const Experiment& file, ClusterPlan& plan, FaultRule& rule) {
  const json& target = object.at("target");
  rule.target = read_target(target);
  if (target.contains("site"))
    rule.target.processes = processes_at(plan, target.at("site").get<std::string>());
  if (auto* point = std::get_if<PointTrigger>(&rule.trigger)) {
    if (const json& trigger = object.at("trigger"); trigger.contains("process"))
      point->process = process_named(trigger.at("process").get<std::string>());
  }
  experiment::read_network_keys(object, file, rule);
  plan.faulty_tokens |= rule.fault->applies_to(fault::FaultTarget::Token);
  move_nonce_points(rule.trigger, plan.scheme);
  watch_for_power_loss(rule, plan);
}

void read_cluster_file(const json& extension, Experiment& out) {
  ClusterPlan& plan = editable_plan(out);
  read_cluster(extension.at(kClusterKey), plan);
  const json blast_radius = extension.value("blast_radius", json::object());
  for (const Role role : kClusterRoles) {
    out.blast_radius.emplace_back(role_name(role),
                                  blast_radius.value(budget_key(role), spares(plan, role)));
  }
  for (std::size_t i = 0; i < out.faults.size(); ++i)
    read_rule(extension.at("faults").at(i), out, plan, out.faults[i]);
  plan.relayed = experiment::shapes_network(out);
  plan.requires_unmined_payment =
      extension.value("floor", json::object()).value("unmined_payments", 0U) > 0;
  plan.names_requirements = extension.contains("require");
  read_key(extension, "require", out.require);
  if (out.require.empty()) out.require.assign(std::begin(kInvariants), std::end(kInvariants));
}

json cluster_schema() {
  json schema = json::parse(embedded::kExperimentSchema);
  experiment::set_cluster_fault_keys(schema);
  return schema;
}

}  // namespace

experiment::SubjectKind cluster_kind() {
  return {.schema = cluster_schema,
          .read = read_cluster_file,
          .starter_file = embedded::kClusterStarter};
}

}  // namespace roulette::chaos::cluster
