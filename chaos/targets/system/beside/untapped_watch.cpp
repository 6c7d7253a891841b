// See untapped_watch.h.
#include "chaos/targets/system/beside/untapped_watch.h"

#include <algorithm>
#include <utility>

#include "chaos/targets/system/beside/tap_group.h"
#include "chaos/targets/system/carry/limits.h"
#include "chaos/targets/system/carry/name_rules.h"
#include "chaos/targets/system/network/network_side.h"

namespace roulette::chaos::targets {
namespace {

// Less than it takes to open a tap, for which a container with a new network waits.
constexpr Duration kNewNetworkLook = milliseconds(20);
constexpr Duration kWatchRetry = milliseconds(500);
constexpr std::uint16_t kNameServicePort = 53;

// The agent of a pod may enter its network only if the file needs that.
bool is_watched_part(const experiment::PartPlan& part) {
  return part.target.is_container ||
         (part.target.own_network && (part.needs.resolves || part.needs.taps));
}

// Several parts can share a pod, and a tap beside one of them serves all.
bool runs_in_network(const experiment::TapPlan& tap, const PartVictims& parts,
                     const std::string& part, const Location& location) {
  if (tap.beside == part) return true;
  const auto other = parts.members().find(tap.beside);
  if (other == parts.members().end()) return false;
  const std::vector<Location> all = other->second.part.locations();
  return std::ranges::count(all, location.pod_uid, &Location::pod_uid) > 0;
}

}  // namespace

UntappedWatch::UntappedWatch(SystemState& system, const PartVictims& parts)
    : system_(system), parts_(parts), timer_(system.loop, [this] { follow(); }) {}

void UntappedWatch::start() {
  if (experiment::has_containers(system_.plan)) follow();
}

void UntappedWatch::follow() {
  timer_.arm(system_.loop.now() + kNewNetworkLook);
  auto before = std::exchange(networks_, {});
  for (const auto& [name, member] : parts_.members()) {
    if (!is_watched_part(member.part.plan())) continue;
    for (Location& location : member.part.locations()) {
      for (const std::string& address : location.addresses) {
        if (std::exchange(part_at_[address], name) == name) continue;
        // It stays an address of this part's taps, although another part may get it later.
        const auto is_its = [this, &part = name](const std::string& one) {
          return part_at_.contains(one) && part_at_.at(one) == part;
        };
        for (auto& [tap, servers] : servers_of_tap_) {
          if (std::ranges::any_of(servers, is_its)) servers.insert(address);
        }
      }
      if (networks_.contains(location.pod_uid)) continue;  // a second watch would end the first
      auto known = before.extract(location.pod_uid);
      const auto network = known ? known.mapped() : std::make_shared<Network>(Network{name, {}});
      networks_[location.pod_uid] = network;
      network->location = std::move(location);
      if (network->location.agent == nullptr) continue;
      if (!network->is_asked && system_.loop.now() >= network->next_try) watch(network);
    }
  }
  // One that was never watched has ended before the agent got to it.
  for (const auto& [id, ended] : before) {
    if (ended->is_asked) collect(ended);
  }
}

void UntappedWatch::ask(const char* operation, const Network& network, agent::Link::Answer answer) {
  network.location.agent->call(
      kCarryService, operation, {{"pod_uid", network.location.pod_uid}, {"only_openings", true}},
      [answer = std::move(answer), alive = std::weak_ptr(alive_)](const Result<json>& reply) {
        if (!alive.expired()) answer(reply);
      });
}

void UntappedWatch::watch(const std::shared_ptr<Network>& network) {
  network->is_asked = true;
  ask("watch", *network, [this, network](const Result<json>& reply) {
    network->is_watched = network->is_asked = reply.ok();
    network->next_try = system_.loop.now() + kWatchRetry;
    if (!reply) network->problem = reply.error().message;
    if (reply) resolve_servers(*network);
  });
}

void UntappedWatch::resolve_servers(const Network& network) {
  for (const experiment::TapPlan& tap : system_.plan.taps) {
    const auto server = experiment::split_address(tap.to);
    if (!server || !runs_in_network(tap, parts_, network.part, network.location)) continue;
    if (redirects_by_port(tap, network.location)) continue;
    if (const std::string address = canonical_ip(server->host); !address.empty()) {
      servers_of_tap_[tap.name].insert(address);
      continue;
    }
    network.location.agent->call(
        kCarryService, "resolve",
        {{"pod_uid", network.location.pod_uid}, {"host", server->host}, {"full_name", ""}},
        [this, name = tap.name, alive = std::weak_ptr(alive_)](const Result<json>& reply) {
          if (alive.expired() || !reply || !reply->contains("addresses")) return;
          for (const json& address : reply->at("addresses")) {
            if (address.is_string()) servers_of_tap_[name].insert(address.get<std::string>());
          }
        });
  }
}

// A tap follows its name, so it also leads to the pods that have replaced those of its server.
// Connections to a `listen` address are on loopback and never come here, but that tap's own do.
bool UntappedWatch::has_tap_for(const Network& network, const SeenServer& server) const {
  const auto owner = [this](const std::string& address) {
    return part_at_.contains(address) ? part_at_.at(address) : address;
  };
  return std::ranges::any_of(system_.plan.taps, [&](const experiment::TapPlan& tap) {
    const auto address = experiment::split_address(tap.to);
    if (!address || address->port != server.port ||
        !runs_in_network(tap, parts_, network.part, network.location))
      return false;
    if (redirects_by_port(tap, network.location)) return true;
    const auto known = servers_of_tap_.find(tap.name);
    return known != servers_of_tap_.end() &&
           std::ranges::count(known->second, owner(server.address), owner) > 0;
  });
}

// The agent answers in order, so `is_watched` is known by then.
void UntappedWatch::collect(const std::shared_ptr<Network>& network) {
  if (network->location.agent == nullptr) {
    found_[{network->part, 0}] = {network->part, 0, "", network->location.name + " has no agent"};
    return;
  }
  uncollected_.insert(network);
  ask("seen", *network, [this, network](const Result<json>& reply) {
    uncollected_.erase(network);
    if (reply) return take(*network, *reply);
    const bool has_ended = !networks_.contains(network->location.pod_uid);
    if (!network->is_watched && has_ended) return;
    found_[{network->part, 0}] = {network->part, 0, "",
                                  network->is_watched ? reply.error().message : network->problem};
  });
}

void UntappedWatch::take(const Network& network, const json& reply) try {
  for (const SeenServer& server : reply.get<SeenConnections>().servers) {
    if (!is_routed_address(server.address) || server.port == kNameServicePort ||
        std::ranges::count(network.location.addresses, server.address) > 0 ||
        has_tap_for(network, server))
      continue;
    const auto part = part_at_.find(server.address);
    found_[{network.part, server.port}] = {network.part, server.port,
                                           part == part_at_.end() ? server.address : part->second};
  }
} catch (const json::exception&) {
  found_[{network.part, 0}] = {network.part, 0, "", "the agent sent a malformed reply"};
}

std::vector<record::UntappedEvent> UntappedWatch::end() {
  if (!timer_.armed()) return {};
  follow();
  cancel();
  for (const auto& [id, network] : networks_) collect(network);
  const Instant until =
      system_.loop.now() + kInsideLimit * static_cast<std::int64_t>(uncollected_.size());
  // A stop of the run ends one wait early.
  while (!uncollected_.empty() && system_.loop.now() < until)
    static_cast<void>(system_.loop.run_until([this] { return uncollected_.empty(); }, kWatchRetry));
  for (const auto& silent : uncollected_)
    found_[{silent->part, 0}] = {silent->part, 0, "", "its agent did not answer"};
  std::vector<record::UntappedEvent> out;
  out.reserve(found_.size());
  for (const auto& [key, one] : found_) out.push_back(one);
  return out;
}

}  // namespace roulette::chaos::targets
