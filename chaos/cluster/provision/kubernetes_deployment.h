// A cluster for Kubernetes, as manifests and Secrets: `roulette deploy --kubernetes`.
//
// Invariant: the processes get the files of deployment.h, each in a Secret of its own. manifests/
// and experiment.yaml contain no secret. Talks to no cluster.
#pragma once

#include <string>
#include <vector>

#include "chaos/cluster/provision/kubernetes_objects.h"

namespace roulette::chaos::cluster {

// One address for each process index, upwards from `first`. Errors are of kind Usage.
[[nodiscard]] Result<std::vector<std::string>> service_addresses(const ClusterPlan& plan,
                                                                 const std::string& first);

// Errors are of kind Usage.
[[nodiscard]] Status check_kubernetes(const ClusterPlan& plan, const KubernetesOptions& options);

// Makes `out`, which must not exist. `hosts` has the addresses of service_addresses().
[[nodiscard]] Status write_kubernetes_deployment(const ClusterPlan& plan, const Hosts& hosts,
                                                 const KubernetesOptions& options,
                                                 const std::string& out, EntropySource& entropy);

}  // namespace roulette::chaos::cluster
