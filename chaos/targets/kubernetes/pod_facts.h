// What a Pod object of the Kubernetes API says about one of its containers.
//
// Invariant: an end is reported only for a container id that the kubelet saw terminate. Missing or
// mistyped members read as empty; nothing here throws.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "common/json/json.h"

namespace roulette::chaos::targets::kubernetes {

// Null where `object` has nothing at this JSON pointer.
[[nodiscard]] const json& api_field(const json& object, const char* pointer);

// With a container's name, an annotation of a pod: the image that it had before its upgrade.
inline constexpr char kOldImagePrefix[] = "old-image.quorum-roulette/";

struct ContainerEnd {
  std::string pod, pod_uid, exit_code;
};

struct PodFacts {
  std::string name, uid, node;
  std::string owner;  // its controller: "deployment/payout"; empty without one
  std::vector<std::string> addresses, containers;
  std::string restart_policy;
  std::uint64_t grace_s = 0;
  bool ending = false;            // it is being deleted, or has finished for good
  bool evicted_by_taint = false;  // as from a node that is not ready
  bool has_neighbours = false;    // several containers share its network, sidecars included
  // Container ids of its other containers, without init containers:
  std::vector<std::string> others_running, others_ended;

  // Of the container:
  json spec;                 // null if the pod has none of that name
  std::string container_id;  // empty unless it runs
  std::string image_id;      // "registry/name@sha256:HEX"
  std::string old_image;     // empty unless a run has given it another one
  std::string waiting;       // "CrashLoopBackOff"
  std::string stop_signal;   // "SIGINT"; empty unless the API has it
  std::string data_in_pod;   // see data_lost_with_pod()
  std::uint64_t restarts = 0;
  bool ready = false;                        // and so is the pod
  std::map<std::string, ContainerEnd> ends;  // by container id
};

// "httpGet", "exec" or "grpc", if such a probe must pass before this container is ready; else
// empty. With neighbours, it must declare the probe's port: a sidecar may answer at any other, and
// Istio turns a TCP probe into an HTTP probe of its proxy.
[[nodiscard]] std::string serving_probe(const json& container, bool has_neighbours);

// `container`: its name; empty for the first one. It may be a sidecar among the init containers.
[[nodiscard]] PodFacts pod_facts(const json& pod, const std::string& container);

}  // namespace roulette::chaos::targets::kubernetes
