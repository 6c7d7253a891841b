// See places.h.
#include "chaos/targets/system/places.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "chaos/targets/host/ssh_host.h"
#include "chaos/targets/kubernetes/kubernetes_api.h"
#include "chaos/targets/kubernetes/nodes/node_agents.h"

namespace roulette::chaos::targets {

Status Places::open(const Line& say, bool dry_run) {
  dry_run_ = dry_run;
  for (const experiment::HostPlan& host : plan_.hosts) {
    const bool needs_nft = std::ranges::any_of(plan_.parts, [&](const experiment::PartPlan& part) {
      return part.host == host.name && (part.needs.network || part.needs.taps);
    });
    auto link = open_host(loop_, host, needs_nft);
    if (!link) return link.error();
    (*link)->on_lost([this, name = host.name](const std::string& why) {
      trouble("the agent on host " + name + " was lost: " + why);
    });
    say("host " + host.name + ": " + host.ssh + " is " + (*link)->greeting().host_name);
    hosts_[host.name] = std::move(link).value();
  }
  if (!plan_.kubernetes) return {};
  auto api = KubernetesApi::open(*plan_.kubernetes);
  if (!api) return api.error();
  kubernetes_ = std::move(api).value();
  say("Kubernetes: context " + plan_.kubernetes->context + " is " + kubernetes_->server());
  auto nodes = NodeAgents::open(*this, say);
  if (!nodes) return nodes.error();
  nodes_ = std::move(nodes).value();
  return {};
}

void Places::close() {
  if (nodes_) nodes_->close();
  for (auto& [name, link] : hosts_) link->on_lost([](const std::string&) {});
}

agent::Link* Places::host(const std::string& name) const {
  const auto found = hosts_.find(name);
  return found == hosts_.end() ? nullptr : found->second.get();
}

nlohmann::json Places::environment() const {
  nlohmann::json out;
  for (const auto& [name, link] : hosts_) {
    const agent::Greeting& host = link->greeting();
    out["hosts"][name] = {{"host_name", host.host_name},
                          {"machine_id", host.machine_id},
                          {"addresses", host.addresses},
                          {"clock_offset_us", host.clock_offset_us},
                          {"clock_error_us", host.clock_error_us}};
  }
  if (kubernetes_) {
    out["kubernetes"] = {{"context", plan_.kubernetes->context},
                         {"server", kubernetes_->server()},
                         {"version", kubernetes_->version()}};
  }
  return out;
}

}  // namespace roulette::chaos::targets
