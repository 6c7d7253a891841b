// A run's connections to the cluster of its file: the API server, and the agents on the nodes.
#pragma once

#include <memory>

#include "chaos/targets/system/places.h"

namespace roulette::chaos::targets::kubernetes {

class KubernetesApi;  // kubernetes_api.h
class NodeAgents;     // nodes/node_agents.h

[[nodiscard]] std::unique_ptr<PlaceConnection> cluster_connection(Places& places);

// Once the API server has responded.
[[nodiscard]] KubernetesApi& api_of(const Places& places);
[[nodiscard]] std::shared_ptr<KubernetesApi> shared_api_of(const Places& places);
// Null until the connection is open.
[[nodiscard]] NodeAgents* agents_of(const Places& places);

}  // namespace roulette::chaos::targets::kubernetes
