// See pod_facts.h.
#include "chaos/targets/kubernetes/pod_facts.h"

#include <algorithm>

#include "chaos/base/text/words.h"
#include "chaos/targets/kubernetes/workloads.h"
#include "common/base/json_text.h"
#include "common/base/strings.h"

namespace roulette::chaos::targets::kubernetes {
namespace {

// A Deployment names its ReplicaSets after itself and the hash in the labels of their pods.
std::string controller_of_pod(const json& pod) {
  const std::string hash =
      "-" + string_member(api_field(pod, "/metadata/labels"), "pod-template-hash");
  for (const json& owner : api_field(pod, "/metadata/ownerReferences")) {
    if (api_field(owner, "/controller") != true) continue;
    const std::string kind = lower_case(string_member(owner, "kind"));
    const std::string name = string_member(owner, "name");
    if (kind == "replicaset" && name.ends_with(hash))
      return "deployment/" + name.substr(0, name.size() - hash.size());
    return kind + "/" + name;
  }
  return "";
}

void read_container_status(const json& status, PodFacts& out) {
  if (api_field(status, "/state/running").is_object())
    out.container_id = string_member(status, "containerID");
  out.image_id = string_member(status, "imageID");
  out.waiting = string_member(api_field(status, "/state/waiting"), "reason");
  out.stop_signal = string_member(status, "stopSignal");
  out.restarts = unsigned_member(status, "restartCount");
  out.ready = !out.container_id.empty() && api_field(status, "/ready") == true;
  for (const char* state : {"/state/terminated", "/lastState/terminated"}) {
    const json& end = api_field(status, state);
    const std::string id = string_member(end, "containerID");
    // The kubelet gives this reason for a container that it has lost track of.
    if (!id.empty() && string_member(end, "reason") != "ContainerStatusUnknown")
      out.ends[id] = {out.name, out.uid, json_line(api_field(end, "/exitCode"))};
  }
}

void read_containers(const json& spec, const json& status, const std::string& container,
                     PodFacts& out) {
  for (const json& one : api_field(spec, "/containers")) {
    out.containers.push_back(string_member(one, "name"));
    if (container.empty() ? out.spec.is_null() : out.containers.back() == container) out.spec = one;
  }
  for (const json& one : api_field(spec, "/initContainers")) {
    if (string_member(one, "restartPolicy") != "Always") continue;
    out.has_neighbours = true;
    if (string_member(one, "name") == container) out.spec = one;
  }
  out.has_neighbours = out.has_neighbours || out.containers.size() > 1;
  const std::string name = string_member(out.spec, "name");
  for (const json& one : api_field(status, "/initContainerStatuses")) {
    if (string_member(one, "name") == name) read_container_status(one, out);
  }
  for (const json& one : api_field(status, "/containerStatuses")) {
    PodFacts other;
    read_container_status(one, string_member(one, "name") == name ? out : other);
    if (!other.container_id.empty()) out.others_running.push_back(other.container_id);
    for (const auto& [id, end] : other.ends) out.others_ended.push_back(id);
  }
}

// Null unless the pod has this condition.
json true_condition(const json& status, const char* type) {
  for (const json& one : api_field(status, "/conditions")) {
    if (string_member(one, "type") == type && string_member(one, "status") == "True") return one;
  }
  return nullptr;
}

}  // namespace

const json& api_field(const json& object, const char* pointer) {
  static const json nothing;
  const json* at = &object;
  for (const std::string& name : split_at(pointer + 1, '/')) {
    const auto found = at->find(name);
    if (found == at->end()) return nothing;
    at = &*found;
  }
  return *at;
}

std::string serving_probe(const json& container, bool has_neighbours) {
  const json& ports = api_field(container, "/ports");
  // A named port is always the container's own.
  const auto is_its_own = [&](const json& port) {
    return !has_neighbours || !port.is_number() ||
           std::any_of(ports.begin(), ports.end(), [&port](const json& one) {
             return api_field(one, "/containerPort") == port;
           });
  };
  for (const char* when : {"/readinessProbe", "/startupProbe"}) {
    const json& probe = api_field(container, when);
    if (!api_field(probe, "/httpGet/host").is_null()) continue;  // it asks another server
    for (const char* kind : {"httpGet", "exec", "grpc"}) {
      if (probe.contains(kind) && is_its_own(api_field(probe.at(kind), "/port"))) return kind;
    }
  }
  return "";
}

PodFacts pod_facts(const json& pod, const std::string& container) {
  const json& metadata = api_field(pod, "/metadata");
  const json& spec = api_field(pod, "/spec");
  const json& status = api_field(pod, "/status");
  const std::string phase = string_member(status, "phase");
  PodFacts out;
  out.name = string_member(metadata, "name");
  out.uid = string_member(metadata, "uid");
  out.node = string_member(spec, "nodeName");
  out.owner = controller_of_pod(pod);
  out.restart_policy = string_member(spec, "restartPolicy");
  out.grace_s = unsigned_member(spec, "terminationGracePeriodSeconds");
  out.ending = metadata.contains("deletionTimestamp") || phase == "Succeeded" || phase == "Failed";
  for (const json& one : api_field(status, "/podIPs"))
    out.addresses.push_back(string_member(one, "ip"));
  read_containers(spec, status, container, out);
  out.data_in_pod = data_lost_with_pod(spec, out.owner.substr(0, out.owner.find('/')),
                                       string_member(out.spec, "name"));
  const std::string annotation = kOldImagePrefix + string_member(out.spec, "name");
  out.old_image = string_member(api_field(metadata, "/annotations"), annotation.c_str());
  if (out.old_image == string_member(out.spec, "image")) out.old_image.clear();  // undone by hand
  if (const json& stated = api_field(out.spec, "/lifecycle/stopSignal"); stated.is_string())
    stated.get_to(out.stop_signal);
  out.ready = out.ready && true_condition(status, "Ready").is_object();
  out.evicted_by_taint = string_member(true_condition(status, "DisruptionTarget"), "reason") ==
                         "DeletionByTaintManager";
  return out;
}

}  // namespace roulette::chaos::targets::kubernetes
