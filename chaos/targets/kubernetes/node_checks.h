// Which nodes `lose-node` may cut off, as far as the API server shows that.
//
// Invariant: nothing here changes the cluster or needs an agent, so a dry run checks it too.
#pragma once

#include <set>
#include <string>

#include "chaos/experiment/system_plan.h"
#include "chaos/targets/kubernetes/kubernetes_api.h"

namespace roulette::chaos::targets::kubernetes {

[[nodiscard]] Error node_refusal(const std::string& node, const std::string& why);
[[nodiscard]] bool is_disposable(const experiment::SystemPlan& plan, const std::string& node);
// The node's object, unless it is not disposable or belongs to the control plane. Blocks.
[[nodiscard]] Result<json> disposable_node(KubernetesApi& api, const experiment::SystemPlan& plan,
                                           const std::string& node);
// `lost`: the part of each pod on these nodes. `down`: the parts that other faults have taken.
[[nodiscard]] Status check_node_blast_radius(const experiment::SystemPlan& plan,
                                             const std::set<std::string>& nodes,
                                             const std::multiset<std::string>& lost,
                                             std::set<std::string> down);
// Both, for the pods that run there now. Blocks.
[[nodiscard]] Status check_node_loss(KubernetesApi& api, const experiment::SystemPlan& plan,
                                     const std::set<std::string>& nodes);

}  // namespace roulette::chaos::targets::kubernetes
