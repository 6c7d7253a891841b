// See node_checks.h.
#include "chaos/targets/kubernetes/node_checks.h"

#include <algorithm>
#include <cstdint>

#include "chaos/targets/kubernetes/pod_facts.h"
#include "common/base/strings.h"

namespace roulette::chaos::targets::kubernetes {

Error node_refusal(const std::string& node, const std::string& why) {
  return Error{ErrorKind::Refused, "lose-node would cut off node " + node + ", " + why};
}

bool is_disposable(const experiment::SystemPlan& plan, const std::string& node) {
  return std::ranges::count(kubernetes_of(plan).disposable_nodes, node) > 0;
}

Result<json> disposable_node(KubernetesApi& api, const experiment::SystemPlan& plan,
                             const std::string& node) {
  if (!is_disposable(plan, node))
    return node_refusal(node,
                        "which is not listed in `kubernetes.disposable_nodes`: list it "
                        "only if everything on it may lose its network");
  const Result<ApiAnswer> found = api.request("GET", "/api/v1/nodes/" + node, nullptr);
  if (!found) return found.error();
  if (!found->succeeded() || !found->body.is_object())
    return node_refusal(node, "which cannot be read (HTTP " + std::to_string(found->status) +
                                  "): allow `get` on `nodes`, as "
                                  "docs/deploy/kubernetes-agent-role.yaml does");
  const json& labels = api_field(found->body, "/metadata/labels");
  if (labels.contains("node-role.kubernetes.io/control-plane") ||
      labels.contains("node-role.kubernetes.io/master"))
    return node_refusal(node, "which is a control-plane node: move the pod to a worker");
  return found->body;
}

Status check_node_blast_radius(const experiment::SystemPlan& plan,
                               const std::set<std::string>& nodes,
                               const std::multiset<std::string>& lost, std::set<std::string> down) {
  const std::string names = joined(nodes, ", ");
  const std::uint32_t most_pods = most_pods_down(plan);
  for (const std::string& part : lost) {
    down.insert(part);
    if (lost.count(part) > most_pods)
      return node_refusal(names, "and with it more than " + counted(most_pods, "pod") + " of " +
                                     part + ": spread them, or raise `blast_radius.pods`");
  }
  if (plan.workload->quorum_plan() == nullptr) return {};
  const experiment::QuorumPlan& quorum = *plan.workload->quorum_plan();
  const std::size_t most = plan.most_members_down > 0
                               ? plan.most_members_down
                               : std::max<std::size_t>(quorum.parts.size() - quorum.threshold, 1);
  std::erase_if(down,
                [&](const auto& part) { return std::ranges::count(quorum.parts, part) == 0; });
  if (down.size() <= most) return {};
  return node_refusal(names, "which leaves the quorum without " + joined(down, ", ") +
                                 " and exceeds the blast radius of " + std::to_string(most) +
                                 ": spread the members, or raise `blast_radius.signers`");
}

Status check_node_loss(KubernetesApi& api, const experiment::SystemPlan& plan,
                       const std::set<std::string>& nodes) {
  for (const std::string& node : nodes) {
    if (const auto found = disposable_node(api, plan, node); !found) return found.error();
  }
  std::multiset<std::string> lost;
  for (const experiment::PartPlan& part : plan.parts) {
    if (pods_of(part) == nullptr) continue;
    const auto pods = api.pods(*pods_of(part));
    if (!pods) return pods.error().with_context("the pods of part " + part.name);
    for (const json& pod : *pods) {
      if (nodes.contains(pod_facts(pod, "").node)) lost.insert(part.name);
    }
  }
  return check_node_blast_radius(plan, nodes, lost, {});
}

}  // namespace roulette::chaos::targets::kubernetes
