// The cluster's plan behind experiment::SubjectPlan: see cluster_plan.h.
#include "chaos/cluster/plan/cluster_plan.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "chaos/cluster/plan/cluster_checks.h"
#include "chaos/cluster/plan/cluster_shape.h"
#include "chaos/cluster/plan/requirements.h"
#include "chaos/experiment/outline.h"
#include "chaos/experiment/subject_plan.h"
#include "common/base/assert.h"
#include "common/json/json.h"
#include "common/runtime/kill_point_table.h"

namespace roulette::chaos::cluster {
namespace {

using experiment::Experiment;

struct ClusterSubjectPlan final : experiment::SubjectPlan {
  explicit ClusterSubjectPlan(ClusterPlan values) : plan(std::move(values)) {}

  std::string key() const override { return kClusterKey; }

  std::vector<targets::Victim> members() const override {
    const std::vector<ProcessName> processes = processes_of(plan);
    return {processes.begin(), processes.end()};
  }
  std::string group_noun() const override { return "role"; }
  const experiment::SitePlan& site_plan() const override { return plan.sites; }
  std::optional<PlanDefect> sites_defect() const override { return unplaced_defect(plan); }
  std::optional<PlanDefect> rule_keys_defect(const json& rule) const override {
    return cluster_rule_keys_defect(rule);
  }
  std::optional<PlanDefect> defect(const Experiment& file) const override {
    return cluster_defect(file);
  }

  experiment::Cast cast(const Experiment& /*file*/) const override {
    experiment::Cast out;
    for (const Role role : kClusterRoles) out.groups[role_name(role)] = {};
    for (const targets::Victim& member : members()) out.groups[member.group].push_back(member);
    for (const auto& known : runtime::list_kill_points(facts_of(plan).interactive)) {
      if (known.when != runtime::PointWhen::AtTime)
        out.points.push_back({known.point, role_name(known.role)});
    }
    return out;
  }

  experiment::Outline outline(const Experiment& /*file*/) const override {
    experiment::Outline out;
    out.operation = "payment";
    out.operations = "payments";
    out.steps = {"asked", "accepted", "signed", "sent", "confirmed"};
    out.periodic_events = {"usage", "health"};
    out.settle_depth = kSettleDepth;
    out.groups = {{"signer", "signers", plan.signers, plan.threshold},
                  {"ledger", "ledger replicas", plan.ledgers, std::nullopt},
                  {"etcd", "etcd members", plan.etcd, std::nullopt},
                  {"coordinator", "coordinators", plan.coordinators, 1},
                  {"bitcoind", "Bitcoin nodes", plan.nodes, 1}};
    out.quorum = "signer";
    out.lane_order = {"coordinator", "signer", "ledger", "etcd", "bitcoind"};  // a payment's way
    out.sites = plan.sites.members;
    out.approval_scope = "cluster";
    return out;
  }

  json step_rule(const Experiment& file, const std::string& group,
                 std::uint32_t victims) const override {
    std::uint32_t longest_ms = 0;
    for (const experiment::FaultRule& rule : file.faults)
      longest_ms = std::max(longest_ms, rule.recover.after_ms);
    json target{{"role", group}, {"mode", victims == 1 ? "one" : "fixed"}};
    if (victims != 1) target["value"] = victims;
    return {{"target", target}, {"recover", {{"how", "restart"}, {"after_ms", longest_ms}}}};
  }

  Result<Experiment> with_defaults(const Experiment& file) const override {
    return with_requirements(file);
  }

  // Mutable for editable_plan(), which first makes sure that no other experiment shares it.
  mutable ClusterPlan plan;
};

ClusterPlan& held_plan(const Experiment& experiment) {
  const auto* held = dynamic_cast<const ClusterSubjectPlan*>(experiment.built_in.get());
  ROULETTE_ASSERT(held != nullptr);
  return held->plan;
}

}  // namespace

Experiment experiment_on(const ClusterPlan& plan) {
  Experiment out;
  editable_plan(out) = plan;
  return out;
}

const ClusterPlan& cluster_plan(const Experiment& experiment) {
  return held_plan(experiment);
}

ClusterPlan& editable_plan(Experiment& experiment) {
  ROULETTE_ASSERT(experiment.system == nullptr);
  if (experiment.built_in.use_count() != 1) {
    experiment.built_in = std::make_shared<ClusterSubjectPlan>(
        experiment.built_in ? held_plan(experiment) : ClusterPlan());
  }
  return held_plan(experiment);
}

}  // namespace roulette::chaos::cluster
