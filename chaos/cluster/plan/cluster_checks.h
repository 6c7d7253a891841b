// What the schema cannot say of an experiment on the cluster: its shape, its victims and points.
#pragma once

#include <optional>

#include "chaos/cluster/plan/cluster_plan.h"
#include "common/json/json.h"

namespace roulette::chaos::cluster {

// With `sites`, a process that is at none. The pointer starts at `cluster`.
[[nodiscard]] std::optional<PlanDefect> unplaced_defect(const ClusterPlan& plan);
// A missing key of a rule. The pointer starts at the rule.
[[nodiscard]] std::optional<PlanDefect> cluster_rule_keys_defect(const json& rule);
// The pointer starts at the extension.
[[nodiscard]] std::optional<PlanDefect> cluster_defect(const experiment::Experiment& file);

// The same experiment on an etcd that the user runs, with the text that says so. Usage, with the
// line, if a fault targets etcd: the tool signals only what it started.
[[nodiscard]] Result<experiment::Experiment> on_remote_etcd(const experiment::Experiment& file);

}  // namespace roulette::chaos::cluster
