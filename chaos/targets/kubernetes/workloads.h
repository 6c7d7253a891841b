// The Deployments, StatefulSets, DaemonSets and Services of a namespace.
//
// Invariant: it only lists them. Missing or mistyped members read as empty.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "chaos/targets/kubernetes/kubernetes_api.h"
#include "common/json/json.h"

namespace roulette::chaos::targets::kubernetes {

inline constexpr std::uint64_t kMostWorkloadPods = 100;  // of one part, as the schema has it

// What outlives a kill of the container, but not the removal of its pod: "the volume tmp". Else
// empty. `pod` is its `spec`, and `kind` that of its workload.
[[nodiscard]] std::string data_lost_with_pod(const json& pod, const std::string& kind,
                                             const std::string& main_container);

struct ClusterWorkload {
  std::string kind, name;
  std::string release;  // of Helm; empty: none
  std::uint64_t replicas = 0, first_ordinal = 0;
  json labels, pod;  // of its template: the labels, and the `spec`
  std::vector<std::string> containers;
  json main;  // the container that kubectl would choose, unless that is a service mesh's
  bool is_declared_replaceable = false;

  [[nodiscard]] std::string text() const { return kind + "/" + name; }
  [[nodiscard]] std::string main_name() const;
  // A rolling update starts pods before it stops others.
  [[nodiscard]] std::uint64_t most_pods() const;
  [[nodiscard]] std::string data_in_pod() const;
  [[nodiscard]] bool is_replaceable() const {
    return is_declared_replaceable || data_in_pod().empty();
  }
};
[[nodiscard]] ClusterWorkload read_cluster_workload(const std::string& kind, const json& object);
// Those with 1 to kMostWorkloadPods pods. Any other becomes a warning, as does a kind that the user
// may not list. Blocks.
[[nodiscard]] Result<std::vector<ClusterWorkload>> list_workloads(
    KubernetesApi& api, const std::string& name_space, std::vector<std::string>& warnings);

struct ClusterService {
  std::string name, name_space;
  std::vector<std::string> addresses;  // empty if it is headless
  json selector, ports;

  [[nodiscard]] std::string host() const { return name + "." + name_space + ".svc"; }
  [[nodiscard]] bool selects(const json& labels) const;
  // The port that its clients call to reach this one of `container`; 0 if there is none.
  [[nodiscard]] std::uint64_t port_for(const json& container, std::uint64_t port) const;
};
[[nodiscard]] ClusterService read_cluster_service(const json& object);

}  // namespace roulette::chaos::targets::kubernetes
