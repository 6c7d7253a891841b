// See workloads.h.
#include "chaos/targets/kubernetes/workloads.h"

#include <algorithm>
#include <utility>

#include "chaos/cli/discover/system_draft.h"
#include "chaos/targets/kubernetes/pod_facts.h"
#include "common/base/json_text.h"

namespace roulette::chaos::targets::kubernetes {
namespace {

// A pod's replacement may run on another node, unless it is a DaemonSet's.
bool stays_behind(const json& volume, const std::string& kind) {
  return volume.contains("emptyDir") || volume.contains("ephemeral") ||
         (volume.contains("hostPath") && kind != "daemonset");
}

// With the sidecars among its init containers.
std::vector<json> lasting_containers(const json& pod) {
  std::vector<json> out;
  for (const json& one : api_field(pod, "/containers")) out.push_back(one);
  for (const json& one : api_field(pod, "/initContainers")) {
    if (string_member(one, "restartPolicy") == "Always") out.push_back(one);
  }
  return out;
}

std::string valid_name_of(const json& object) {
  const std::string name = string_member(object, "name");
  return cli::can_be_kubernetes_name(name) ? name : "";
}

// Helm 3 annotates what it installs. `helm template` and Argo CD leave only the chart's labels.
std::string release_of(const json& metadata) {
  for (const auto& [where, key] :
       {std::pair{"/annotations", "meta.helm.sh/release-name"},
        std::pair{"/labels", "app.kubernetes.io/instance"}, std::pair{"/labels", "release"}}) {
    if (std::string name = string_member(api_field(metadata, where), key); !name.empty())
      return name;
  }
  return "";
}

json main_container_of(const json& pod_template) {
  const std::string stated = string_member(api_field(pod_template, "/metadata/annotations"),
                                           "kubectl.kubernetes.io/default-container");
  json out;
  for (const json& container : api_field(pod_template, "/spec/containers")) {
    const std::string name = valid_name_of(container);
    const bool is_mesh = name == "istio-proxy" || name == "linkerd-proxy";
    if (!name.empty() && (name == stated || (out.is_null() && !is_mesh))) out = container;
  }
  return out;
}

}  // namespace

std::string ClusterWorkload::main_name() const {
  return string_member(main, "name");
}

std::uint64_t ClusterWorkload::most_pods() const {
  return std::min(2 * replicas, kMostWorkloadPods);
}

std::string ClusterWorkload::data_in_pod() const {
  return data_lost_with_pod(pod, kind, main_name());
}

std::string data_lost_with_pod(const json& pod, const std::string& kind,
                               const std::string& main_container) {
  for (const json& container : lasting_containers(pod)) {
    for (const json& mount : api_field(container, "/volumeMounts")) {
      for (const json& volume : api_field(pod, "/volumes")) {
        if (api_field(mount, "/name") == api_field(volume, "/name") && stays_behind(volume, kind) &&
            api_field(mount, "/readOnly") != true)
          return "the volume " + valid_name_of(volume);
      }
    }
    if (valid_name_of(container) != main_container &&
        api_field(container, "/securityContext/readOnlyRootFilesystem") != true)
      return "the files of the container " + valid_name_of(container);
  }
  return "";
}

ClusterWorkload read_cluster_workload(const std::string& kind, const json& object) {
  const json& spec = api_field(object, "/spec");
  ClusterWorkload out;
  out.kind = kind;
  out.name = valid_name_of(api_field(object, "/metadata"));
  out.release = release_of(api_field(object, "/metadata"));
  out.replicas = kind == "daemonset"
                     ? unsigned_member(api_field(object, "/status"), "desiredNumberScheduled")
                     : unsigned_member(spec, "replicas");
  out.first_ordinal = unsigned_member(api_field(spec, "/ordinals"), "start");
  out.labels = api_field(spec, "/template/metadata/labels");
  out.pod = api_field(spec, "/template/spec");
  for (const json& container : api_field(out.pod, "/containers"))
    out.containers.push_back(valid_name_of(container));
  out.main = main_container_of(api_field(spec, "/template"));
  return out;
}

Result<std::vector<ClusterWorkload>> list_workloads(KubernetesApi& api,
                                                    const std::string& name_space,
                                                    std::vector<std::string>& warnings) {
  std::vector<ClusterWorkload> out;
  for (const std::string kind : {"deployment", "statefulset", "daemonset"}) {
    const auto answer =
        api.request("GET", "/apis/apps/v1/namespaces/" + name_space + "/" + kind + "s", nullptr);
    if (!answer) return answer.error();
    if (answer->status != 200) {
      warnings.push_back("the " + kind + "s cannot be listed (HTTP " +
                         std::to_string(answer->status) + "): check that you may `list` them");
      continue;
    }
    for (const json& object : api_field(answer->body, "/items")) {
      ClusterWorkload one = read_cluster_workload(kind, object);
      if (one.name.empty() || one.main.is_null()) continue;
      if (one.replicas > 0 && one.replicas <= kMostWorkloadPods)
        out.push_back(std::move(one));
      else
        warnings.push_back(one.text() + " is left out: a part has from 1 to 100 pods");
    }
  }
  return out;
}

bool ClusterService::selects(const json& labels) const {
  if (!selector.is_object() || selector.empty()) return false;
  for (const auto& label : selector.items()) {
    if (label.value() != string_member(labels, label.key().c_str())) return false;
  }
  return true;
}

// The name of a headless Service leads to the pods themselves.
std::uint64_t ClusterService::port_for(const json& container, std::uint64_t port) const {
  if (addresses.empty()) return port;
  json port_name;
  for (const json& declared : api_field(container, "/ports")) {
    if (unsigned_member(declared, "containerPort") == port)
      port_name = api_field(declared, "/name");
  }
  for (const json& one : ports) {
    const json& target = api_field(one, "/targetPort");
    if (target == port || (target.is_string() && target == port_name))
      return unsigned_member(one, "port");
  }
  return 0;
}

ClusterService read_cluster_service(const json& object) {
  ClusterService out;
  out.name = valid_name_of(api_field(object, "/metadata"));
  out.name_space = string_member(api_field(object, "/metadata"), "namespace");
  for (const json& address : api_field(object, "/spec/clusterIPs")) {
    if (address.is_string() && address != "None") out.addresses.push_back(address);
  }
  out.selector = api_field(object, "/spec/selector");
  out.ports = api_field(object, "/spec/ports");
  return out;
}

}  // namespace roulette::chaos::targets::kubernetes
