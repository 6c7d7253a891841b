// See pod_plan.h.
#include "chaos/targets/kubernetes/pod_plan.h"

#include <algorithm>
#include <array>
#include <sstream>
#include <string_view>

#include "chaos/base/text/secret_text.h"
#include "chaos/base/text/words.h"
#include "chaos/experiment/read_key.h"
#include "chaos/targets/kubernetes/kubernetes.schema.json.h"
#include "chaos/targets/kubernetes/pods.schema.json.h"
#include "chaos/targets/system/destination.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::targets::kubernetes {
namespace {

using experiment::read_key;

// Namespaces of Kubernetes, its distributions and common add-ons: "kube" covers "kube-*" too.
constexpr auto kSystemNamespaces = std::to_array<std::string_view>(
    {"kube", "openshift", "gke", "gmp", "aks", "cattle", "calico", "tigera", "cilium", "istio",
     "linkerd", "cert-manager", "ingress-nginx", "flux-system", "gatekeeper-system",
     "longhorn-system", "metallb-system"});

bool is_system_namespace(const std::string& name) {
  return std::ranges::any_of(kSystemNamespaces, [&](std::string_view stem) {
    return name == stem || name.starts_with(std::string(stem) + "-");
  });
}

// "a=b" or "a in (b", as opposed to "a!=b", "a notin (b", "!a" and "a".
bool requires_label_value(const std::string& term) {
  if (term.find('!') != std::string::npos) return false;
  std::vector<std::string> words = split_at(term.substr(0, term.find('(')), ' ');
  std::erase(words, "");
  return term.find('=') != std::string::npos || (words.size() == 2 && words[1] == "in");
}

std::optional<PlanDefect> pod_choice_defect(const PodsPlan& pods, const std::string& at) {
  if (int{!pods.selector.empty()} + int{!pods.workload.empty()} + int{!pods.pod.empty()} != 1)
    return PlanDefect{at,
                      "write exactly one of `selector`, `workload` and `pod`; an empty selector "
                      "would match every pod of the namespace"};
  if (!pods.selector.empty() && !is_word_of(pods.selector, "-_./=!,() "))
    return PlanDefect{at + "/selector", "this is not a label selector: write it like app=payout"};
  if (!pods.selector.empty() &&
      std::ranges::none_of(split_at(pods.selector, ','), requires_label_value))
    return PlanDefect{at + "/selector",
                      "this selector is too broad: add a label with its value, like app=payout"};
  if (pods.workload.empty()) return std::nullopt;
  const std::string kind = pods.workload.substr(0, pods.workload.find('/'));
  const std::string name = pods.workload.substr(std::min(kind.size() + 1, pods.workload.size()));
  if ((kind != "deployment" && kind != "statefulset" && kind != "daemonset") ||
      !is_word_of(name, "-.") || !is_alphanumeric(name.front()))
    return PlanDefect{at + "/workload",
                      "write deployment/NAME, statefulset/NAME or daemonset/NAME"};
  return std::nullopt;
}

std::optional<PlanDefect> pod_part_defect(const experiment::SystemPlan& system,
                                          const experiment::PartPlan& part) {
  const PodsPlan& pods = *pods_of(part);
  const std::string at = "/parts/" + part.name + "/pods";
  if (experiment::place_plan<KubernetesPlan>(system.places) == nullptr)
    return PlanDefect{at, "name the cluster: add `kubernetes: {context: NAME}` under `system`"};
  if (is_system_namespace(pods.name_space))
    return PlanDefect{at + "/namespace", pods.name_space +
                                             " is a system namespace, and its pods cannot be "
                                             "targets: name the namespace of your service"};
  if (auto defect = pod_choice_defect(pods, at)) return defect;
  if (pods.victims > most_pods_down(system))
    return PlanDefect{at + "/victims", "one fault would hit " + counted(pods.victims, "pod") +
                                           ", and `blast_radius.pods` allows " +
                                           std::to_string(most_pods_down(system)) +
                                           ": lower `victims`, or raise that limit"};
  if (pods.victims > 1 && experiment::is_quorum_member(system, part.name))
    return PlanDefect{at + "/victims", "a quorum member is exactly one pod: remove `victims`"};
  if (pods.victims > (pods.pod.empty() ? pods.at_most : 1))
    return PlanDefect{at + "/victims", "the part cannot have that many pods: lower `victims`"};
  return std::nullopt;
}

std::shared_ptr<experiment::PlacePlan> read_kubernetes(const json& object) {
  return std::make_shared<KubernetesPlan>(read_kubernetes_plan(object));
}

PodsPlan read_pods(const json& object) {
  PodsPlan out;
  read_key(object, "namespace", out.name_space);
  read_key(object, "selector", out.selector);
  read_key(object, "workload", out.workload);
  read_key(object, "pod", out.pod);
  read_key(object, "container", out.container);
  read_key(object, "victims", out.victims);
  read_key(object, "at_most", out.at_most);
  read_key(object, "replaceable", out.replaceable);
  read_key(object, "own_grace_period", out.own_grace_period);
  read_key(object, "read_credentials", out.reads_credentials);
  return out;
}

std::optional<PlanDefect> pods_defect(const experiment::SystemPlan& system) {
  for (const experiment::PartPlan& part : system.parts) {
    if (pods_of(part) == nullptr) continue;
    if (auto defect = pod_part_defect(system, part)) return defect;
  }
  return std::nullopt;
}

std::optional<PlanDefect> pod_keys_defect(const json& part) {
  if (!part.contains("pods") || !part.contains("host")) return std::nullopt;
  return PlanDefect{"/host", "pods are reached through Kubernetes: remove `host`"};
}

experiment::PartTarget read_pod_part(const json& part, const experiment::PlacePlans& places) {
  const PodsPlan pods = read_pods(part.at("pods"));
  experiment::PartTarget out;
  out.own = pods;
  out.remote = out.own_network = true;
  out.has_volumes = out.pausable = out.on_nodes = out.replaces_images = true;
  out.removable = pods.replaceable.value_or(true);
  out.replicated = pods.pod.empty();
  out.victims = pods.victims;
  const auto* cluster = experiment::place_plan<KubernetesPlan>(places);
  if (cluster == nullptr) return out;  // pods_defect() reports it
  out.location = pods_text(pods, *cluster);
  out.can_stay_down = !cluster->agent_image.empty();
  if (cluster->agent_image.empty())
    out.signal_obstacle =
        experiment::SignalObstacle{"no `kubernetes.agent`",
                                   "the irreversible step is taken in a pod, which only an agent "
                                   "can crash. Add `kubernetes.agent`"};
  return out;
}

// With its certificate authority, because a tunnel gives different clusters one URL.
std::string server_of(const KubernetesPlan& plan) {
  std::vector<std::string> words{"kubectl", "--context=" + plan.context};
  if (!plan.kubeconfig.empty()) words.push_back("--kubeconfig=" + plan.kubeconfig);
  words.insert(words.end(), {"config", "view", "--minify", "--flatten",
                             "--output=jsonpath={..server} {..certificate-authority-data}"});
  const auto output = local_configuration(words);
  if (!output) return kNotConfigured;
  std::string server, authority;
  std::istringstream(*output) >> server >> authority;
  return without_url_secrets(server) +
         (authority.empty() ? "" : " with certificate authority " + short_digest(authority));
}

}  // namespace

std::vector<std::string> KubernetesPlan::destinations() const {
  return {"context " + context + " is " + server_of(*this)};
}

KubernetesPlan read_kubernetes_plan(const json& object) {
  KubernetesPlan out;
  read_key(object, "context", out.context);
  read_key(object, "kubeconfig", out.kubeconfig);
  read_key(object, "disposable_nodes", out.disposable_nodes);
  read_key(object, "namespace", out.name_space);
  read_key(object, "release", out.release);
  read_key(object, "ignore", out.ignored);
  read_key(object, "replaceable", out.replaceable);
  const json agent = object.value("agent", json::object());
  read_key(agent, "image", out.agent_image);
  read_key(agent, "namespace", out.agent_namespace);
  read_key(agent, "runtime_socket", out.runtime_socket);
  return out;
}

experiment::PlaceKind kubernetes_kind() {
  return {.schema = embedded::kKubernetesSchema, .read = read_kubernetes, .defect = pods_defect};
}

experiment::PartKind pods_kind() {
  return {.schema = embedded::kPodsSchema,
          .read = read_pod_part,
          .keys_defect = pod_keys_defect,
          .named_in_terms = false};
}

const KubernetesPlan& kubernetes_of(const experiment::SystemPlan& system) {
  const auto* plan = experiment::place_plan<KubernetesPlan>(system.places);
  ROULETTE_ASSERT(plan != nullptr);
  return *plan;
}

std::uint32_t most_pods_down(const experiment::SystemPlan& system) {
  const auto stated = system.stated_blast_radius.find("pods");
  return stated == system.stated_blast_radius.end() ? 1U : stated->second;
}

std::string pods_text(const PodsPlan& pods, const KubernetesPlan& cluster) {
  return (pods.container.empty() ? "" : "container " + pods.container + " of ") +
         (pods.pod.empty() ? "pods of " : "pod ") + pods.selector + pods.workload + pods.pod +
         " in namespace " + pods.name_space + " of context " + cluster.context +
         (cluster.kubeconfig.empty() ? "" : " in " + cluster.kubeconfig) +
         (pods.victims > 1 ? ", " + std::to_string(pods.victims) + " at a time" : "");
}

}  // namespace roulette::chaos::targets::kubernetes
