// See cluster_connection.h.
#include "chaos/targets/kubernetes/cluster_connection.h"

#include <algorithm>
#include <utility>

#include "chaos/base/text/words.h"
#include "chaos/targets/kubernetes/kubernetes_api.h"
#include "chaos/targets/kubernetes/nodes/node_agents.h"
#include "chaos/targets/kubernetes/pod_facts.h"

namespace roulette::chaos::targets::kubernetes {
namespace {

// A dry run has no agent to resolve [POD.]SERVICE.NAMESPACE.svc[.DOMAIN], so it asks the API
// server. A user who may not list Services learns of a wrong name only from the run.
Status check_service_names(KubernetesApi& api, const experiment::SystemPlan& system) {
  std::vector<std::string> hosts;
  if (!system.via.empty()) hosts = experiment::called_hosts(system);
  for (const experiment::TapPlan& tap : system.taps) {
    if (const auto server = experiment::split_address(tap.to)) hosts.push_back(server->host);
  }
  for (const std::string& host : hosts) {
    const std::vector<std::string> labels = split_at(lower_case(host), '.');
    const auto mark = std::ranges::find(labels, "svc");
    if (mark == labels.end() || mark - labels.begin() < 2) continue;
    const Result<json> found = api.get("/api/v1/namespaces/" + mark[-1] +
                                       "/services?fieldSelector=metadata.name%3D" + mark[-2]);
    if (found && api_field(*found, "/items").empty())
      return Error{ErrorKind::Preflight, host + ": the namespace " + mark[-1] + " has no Service " +
                                             mark[-2] + ": correct the name"};
  }
  return {};
}

class ClusterConnection final : public PlaceConnection {
 public:
  explicit ClusterConnection(Places& places)
      : places_(places), plan_(kubernetes_of(places.plan())) {}

  Status open(const Line& say) override {
    auto connected = KubernetesApi::open(plan_);
    if (!connected) return connected.error();
    api_ = std::move(connected).value();
    say("Kubernetes: context " + plan_.context + " is " + api_->server());
    if (Status named = places_.is_dry_run() ? check_service_names(*api_, places_.plan()) : Status{};
        !named)
      return named;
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
