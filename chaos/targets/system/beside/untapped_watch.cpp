// See untapped_watch.h.
#include "chaos/targets/system/beside/untapped_watch.h"

#include <algorithm>
#include <utility>

#include "chaos/targets/system/carry/inside.h"
#include "chaos/targets/system/carry/limits.h"
#include "chaos/targets/system/carry/name_rules.h"

namespace roulette::chaos::targets {
namespace {

// Less than it takes to open a tap, for which a container with a new network waits.
constexpr Duration kNewNetworkLook = milliseconds(20);
constexpr Duration kWatchRetry = milliseconds(500);
constexpr std::uint16_t kNameServicePort = 53;

bool has_tap_for(const experiment::SystemPlan& plan, const std::string& part, std::uint16_t port) {
  return std::ranges::any_of(plan.taps, [&](const experiment::TapPlan& tap) {
    const bool redirects = tap.listen.empty();
    const auto address = experiment::split_address(redirects ? tap.to : tap.listen);
    return address && address->port == port && (!redirects || tap.beside == part);
  });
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
    if (!member.part.plan().target.is_container) continue;
    for (Location& location : member.part.locations()) {
      for (const std::string& address : location.addresses) part_at_[address] = name;
      auto known = before.extract(location.pod_uid);
      const auto network = known ? known.mapped() : std::make_shared<Network>(Network{name, {}});
      networks_[location.pod_uid] = network;
      network->location = std::move(location);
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
  });
}

// The agent answers in order, so `is_watched` is known by then.
void UntappedWatch::collect(const std::shared_ptr<Network>& network) {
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
        has_tap_for(system_.plan, network.part, server.port))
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
