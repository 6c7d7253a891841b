// See plug_in.h.
#include "chaos/targets/kubernetes/plug_in.h"

#include "chaos/experiment/retest_keys.h"
#include "chaos/targets/kubernetes/cluster_connection.h"
#include "chaos/targets/kubernetes/cluster_draft.h"
#include "chaos/targets/kubernetes/namespace_stack.h"
#include "chaos/targets/kubernetes/nodes/container_processes.h"
#include "chaos/targets/kubernetes/nodes/node_agents.h"
#include "chaos/targets/kubernetes/pod_control.h"
#include "chaos/targets/kubernetes/pod_plan.h"
#include "chaos/targets/system/network/network_namespace.h"

namespace roulette::chaos::targets::kubernetes {
namespace {

experiment::RetestKeys kubernetes_retest_keys() {
  using experiment::KeyRule;
  experiment::RetestKeys out;
  out.rules = {{KeyRule::Subset, "kubernetes.ignore"},
               // Without it, an exploration sends no signals.
               {KeyRule::Present, "kubernetes.agent"},
               // It decides which signal stops a container.
               {KeyRule::Unclear, "kubernetes.agent.runtime_socket"},
               // A new pod lacks the files that a kill damaged.
               {KeyRule::Unclear,
                "parts.*.pods.replaceable parts.*.pods.own_grace_period kubernetes.replaceable"},
               // Other pods, or a sidecar, can get the fault.
               {KeyRule::Target,
                "parts.*.pods.namespace parts.*.pods.workload parts.*.pods.selector "
                "parts.*.pods.pod parts.*.pods.container kubernetes.context kubernetes.kubeconfig "
                "kubernetes.namespace kubernetes.release"},
               {KeyRule::Free, "kubernetes.agent.image kubernetes.agent.namespace"},
               // What these do not allow is refused.
               {KeyRule::Free,
                "parts.*.pods.at_most parts.*.pods.read_credentials kubernetes.disposable_nodes"}};
  out.victim_counts = {"pods.victims"};
  return out;
}

}  // namespace

void register_kubernetes(experiment::Registry& registry) {
  registry.add("kubernetes", kubernetes_kind());
  registry.add("kubernetes", kubernetes_retest_keys());
  registry.add("kubernetes", PlaceRunner{cluster_connection});
  registry.add("kubernetes", experiment::StackKind{namespace_stack});
  registry.add("pods", pods_kind());
  registry.add("pods", PartRunner{pod_control});
  registry.add("container", agent::ServiceKind{container_service});
  registry.add(kNamespaceField, NamespaceFinder{pod_processes});
  registry.add(cli::kContextFlag, cli::ContextDiscovery{discover_workloads});
}

}  // namespace roulette::chaos::targets::kubernetes
