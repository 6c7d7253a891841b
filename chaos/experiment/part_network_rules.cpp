// See part_network_rules.h.
#include "chaos/experiment/part_network_rules.h"

#include <algorithm>
#include <string>
#include <vector>

#include "chaos/experiment/experiment.h"
#include "chaos/experiment/system_faults.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/fault/fault_kind.h"

namespace roulette::chaos::experiment {
namespace {

// A part of this host that is not among `names`. An empty host is this machine.
const PartPlan* left_out_on(const SystemPlan& system, const std::string& host,
                            const std::vector<std::string>& names) {
  for (const PartPlan& part : system.parts) {
    if (!part.target.own_network && part.host == host && std::ranges::count(names, part.name) == 0)
      return &part;
  }
  return nullptr;
}

std::optional<PlanDefect> network_victim_defect(const SystemPlan& system, const FaultRule& rule,
                                                const PartPlan& victim,
                                                const std::vector<std::string>& together) {
  if (victim.target.own_network && std::ranges::count(rule.fault.peers, kClient) > 0)
    return PlanDefect{"/from",
                      "a pod sees the clients under the address of a node or an Ingress, so they "
                      "would not be affected: leave out `from`, or put a tap before the service"};
  if (victim.target.own_network) return std::nullopt;
  if (rule.fault->network == fault::NetworkAction::LoseNode)
    return PlanDefect{"/target", victim.name + " has no `pods`, so it has no node to lose: use " +
                                     "`partition` with `target: {host: NAME}`"};
  if (!victim.is_remote())
    return PlanDefect{"/target", victim.name + " shares this machine's network, which is never " +
                                     "changed: write `target: {tap: NAME}`"};
  const PartPlan* other = left_out_on(system, victim.host, together);
  if (other == nullptr) return std::nullopt;
  return PlanDefect{"/target", victim.name + " shares its network with " + other->name +
                                   ": write `target: {host: " + victim.host + "}`"};
}

std::optional<PlanDefect> network_peers_defect(const SystemPlan& system,
                                               const std::vector<std::string>& peers) {
  bool local = std::ranges::count(peers, kClient) > 0;
  for (const PartPlan& peer : system.parts) {
    if (peer.target.own_network || std::ranges::count(peers, peer.name) == 0) continue;
    local |= !peer.is_remote();
    const PartPlan* other = !peer.is_remote() ? nullptr : left_out_on(system, peer.host, peers);
    if (other != nullptr)
      return PlanDefect{"/from", peer.name + " shares its network with " + other->name +
                                     ": write `from: [" + peer.host + "]` for the whole host"};
  }
  const PartPlan* other = left_out_on(system, "", peers);
  if (!local || (other == nullptr && std::ranges::count(peers, kClient) > 0)) return std::nullopt;
  return PlanDefect{"/from", "the clients and the parts on this machine share one network: add `" +
                                 (other == nullptr ? "clients" : other->name) + "`"};
}

}  // namespace

std::optional<PlanDefect> part_network_defect(const SystemPlan& system, const FaultRule& rule) {
  if (!rule.fault->network || !rule.target.tap.empty()) return std::nullopt;
  const std::vector<std::string> hit = parts_hit_by(rule, system);
  const bool one_of_them = is_found_late(rule.target.part) || rule.target.mode == TargetMode::One;
  for (const PartPlan& part : system.parts) {
    if (std::ranges::count(hit, part.name) == 0) continue;
    const std::vector<std::string> together = one_of_them ? std::vector{part.name} : hit;
    if (auto defect = network_victim_defect(system, rule, part, together)) return defect;
  }
  return network_peers_defect(system, rule.fault.peers);
}

std::optional<PlanDefect> part_sites_defect(const SystemPlan& system) {
  if (system.sites.longest_round_trip_ms() == 0) return std::nullopt;
  for (const PartPlan& part : system.parts) {
    const std::string site = system.sites.site_of(part.name);
    if (site.empty() || part.target.own_network) continue;
    if (!part.is_remote())
      return PlanDefect{"/sites/" + site,
                        part.name + " shares this machine's network, which is never changed: " +
                            "take it out, and use `network-delay` with `target: {tap: NAME}`"};
    if (const PartPlan* other = left_out_on(system, part.host, system.sites.members.at(site)))
      return PlanDefect{"/sites/" + site, part.name + " shares its network with " + other->name +
                                              ": put both at one site"};
  }
  return std::nullopt;
}

}  // namespace roulette::chaos::experiment
