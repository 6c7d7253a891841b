// The Kubernetes objects of a deployed cluster: docs/cluster/deploying.md.
//
// Invariant: a pod mounts the Secret of its own process and no other, and receives only the traffic
// that the firewall table of docs/cluster/deploying.md allows. Reads and writes no file.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "chaos/cluster/target/cluster_files.h"
#include "common/json/json.h"

namespace roulette::chaos::cluster {

// Where a pod has its volume.
inline constexpr char kPodStateFolder[] = "/var/lib/roulette";

struct KubernetesOptions {
  std::string name_space = "roulette";
  std::string image;
  std::string storage_class;                  // empty: the cluster's default
  std::string context = "your-test-context";  // for the experiment file only
};

// The two ports of a process. Callers use `hosts.of(name.index)`, the address of a Service.
struct ProcessPorts {
  ProcessName name;
  std::uint16_t main = 0;    // a daemon's `listen`, etcd's client port, a node's RPC port
  std::uint16_t second = 0;  // a daemon's `http`, etcd's peer port, a node's P2P port
};

struct KubernetesCluster {
  ClusterPlan plan;
  Hosts hosts;
  KubernetesOptions options;
  std::vector<ProcessPorts> processes;
};

// How many processes of this role the cluster has, and how many of them it needs to pay.
struct RoleQuorum {
  Role role = Role::Signer;
  std::uint16_t count = 0;
  std::uint16_t needed = 0;
};
[[nodiscard]] std::vector<RoleQuorum> role_quorums(const ClusterPlan& plan);

// Lists of objects without secrets, by file name. The names sort in the order of creation.
[[nodiscard]] std::map<std::string, json> manifests_of(const KubernetesCluster& cluster);

// `files`: the content of the process's folder, by file name.
[[nodiscard]] json secret_of(const KubernetesCluster& cluster, const ProcessName& name,
                             const std::map<std::string, Bytes>& files);

}  // namespace roulette::chaos::cluster
