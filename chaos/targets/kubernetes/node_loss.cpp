// See node_loss.h.
#include "chaos/targets/kubernetes/node_loss.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "chaos/targets/kubernetes/cluster_connection.h"
#include "chaos/targets/kubernetes/node_checks.h"
#include "chaos/targets/system/network/network_namespace.h"
#include "common/base/strings.h"

namespace roulette::chaos::targets::kubernetes {
namespace {

constexpr std::uint16_t kUsualKubeletPort = 10250;

Status check_node_is_not_here(const NetworkEnd& pod) {
  const auto theirs = pod.agent->ask(kNetworkService, "identify", {}, agent::kLease);
  const Result<std::string> ours = own_network_identity();
  if (!theirs) return theirs.error();
  if (!ours) return ours.error();
  if (theirs->value("identity", "") != *ours) return {};
  return node_refusal(pod.node, "which is this machine: start the run elsewhere");
}

Result<FaultLayout> divide_for_node_loss(const NetworkMap& map, const fault::NetworkFault& fault) {
  const auto prefer = [&](bool on) {
    for (const std::string& name : fault.victims) {
      if (auto* nodes = map.parts().members().at(name).part.control().as<OnNodes>())
        nodes->prefer_disposable_nodes(on);
    }
  };
  prefer(true);
  Result<FaultLayout> divided = map.divide(fault);
  prefer(false);
  return divided;
}

void describe_node(json node, NetworkSide& side) {
  json& status = node["status"];
  for (const json& one : status["addresses"])
    side.uplinks.insert(canonical_ip(one.value("address", "")));
  side.uplinks.erase("");  // its host name
  const json& port = status["daemonEndpoints"]["kubeletEndpoint"]["Port"];
  side.kubelet_port = port.is_number() ? port.get<std::uint16_t>() : kUsualKubeletPort;
}

}  // namespace

Result<FaultLayout> node_loss_layout(SystemState& system, const NetworkMap& map,
                                     const fault::NetworkFault& fault, std::set<std::string> down) {
  const Result<FaultLayout> divided = divide_for_node_loss(map, fault);
  if (!divided) return divided;
  NetworkEnds all = divided->victims;
  all.insert(all.end(), divided->peers.begin(), divided->peers.end());
  FaultLayout out{.victims = divided->victims};
  std::set<std::string> nodes;
  for (const NetworkEnd& victim : out.victims) {
    if (!nodes.insert(victim.node).second) continue;
    const auto node = disposable_node(api_of(system.places), system.plan, victim.node);
    if (!node) return node.error();
    if (const Status apart = check_node_is_not_here(victim); !apart) return apart.error();
    NetworkEnds elsewhere = all;
    std::erase_if(elsewhere, [&](const NetworkEnd& end) { return end.node == victim.node; });
    const NetworkEnd whole{
        .name = "node " + victim.node, .agent = victim.agent, .addresses = victim.node_addresses};
    PlacedSide placed = map.side_against(whole, elsewhere, fault.action);
    placed.side.length_us = fault.length.us;
    describe_node(*node, placed.side);
    for (const NetworkEnd& end : all) {
      if (end.node == victim.node)
        placed.side.pods.insert(end.addresses.begin(), end.addresses.end());
    }
    out.sides.push_back(std::move(placed));
  }
  std::multiset<std::string> lost;
  for (const NetworkEnd& end : all) {
    if (nodes.contains(end.node))
      lost.insert(end.parts.begin(), end.parts.end());
    else
      out.peers.push_back(end);
  }
  const std::set<std::string> parts(lost.begin(), lost.end());
  out.details.texts["node"] = joined(nodes, ", ");
  out.details.lists["parts_on_node"].assign(parts.begin(), parts.end());
  const Status within = check_node_blast_radius(system.plan, nodes, lost, std::move(down));
  if (!within) return within.error();
  return out;
}

}  // namespace roulette::chaos::targets::kubernetes
