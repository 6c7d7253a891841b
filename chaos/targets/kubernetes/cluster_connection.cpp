// See cluster_connection.h.
#include "chaos/targets/kubernetes/cluster_connection.h"

#include <utility>

#include "chaos/targets/kubernetes/kubernetes_api.h"
#include "chaos/targets/kubernetes/nodes/node_agents.h"

namespace roulette::chaos::targets::kubernetes {
namespace {

class ClusterConnection final : public PlaceConnection {
 public:
  explicit ClusterConnection(Places& places)
      : places_(places), plan_(kubernetes_of(places.plan())) {}

  Status open(const Line& say) override {
    auto connected = KubernetesApi::open(plan_);
    if (!connected) return connected.error();
    api_ = std::move(connected).value();
    say("Kubernetes: context " + plan_.context + " is " + api_->server());
    auto started = NodeAgents::open(places_, say);
    if (!started) return started.error();
    agents_ = std::move(started).value();
    return {};
  }

  void close() override {
    if (agents_) agents_->close();
  }

  void describe(json& places) const override {
    if (!api_) return;
    places["kubernetes"] = {
        {"context", plan_.context}, {"server", api_->server()}, {"version", api_->version()}};
  }

  const std::shared_ptr<KubernetesApi>& api() const { return api_; }
  NodeAgents* agents() const { return agents_.get(); }

 private:
  Places& places_;
  const KubernetesPlan& plan_;
  std::shared_ptr<KubernetesApi> api_;
  std::unique_ptr<NodeAgents> agents_;
};

}  // namespace

std::unique_ptr<PlaceConnection> cluster_connection(Places& places) {
  return std::make_unique<ClusterConnection>(places);
}

std::shared_ptr<KubernetesApi> shared_api_of(const Places& places) {
  const auto* cluster = places.find<ClusterConnection>();
  ROULETTE_ASSERT(cluster != nullptr && cluster->api() != nullptr);
  return cluster->api();
}

KubernetesApi& api_of(const Places& places) {
  return *shared_api_of(places);
}

NodeAgents* agents_of(const Places& places) {
  const auto* cluster = places.find<ClusterConnection>();
  return cluster == nullptr ? nullptr : cluster->agents();
}

}  // namespace roulette::chaos::targets::kubernetes
