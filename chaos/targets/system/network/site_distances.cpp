// See site_distances.h.
#include "chaos/targets/system/network/site_distances.h"

#include <algorithm>
#include <vector>

#include "common/base/strings.h"

namespace roulette::chaos::targets {
namespace {

constexpr Duration kDistanceLook = milliseconds(500);
constexpr int kMostMissedLooks = 10;
constexpr Duration kDistanceProbeMargin = seconds(2);
constexpr std::uint32_t kDistanceProbeAnswers = 3;

NetworkCall distance_call(const std::string& key, const PlacedSide& placed) {
  return {placed.end.agent, "apply", {{"key", key}, {"side", placed.side}}};
}

}  // namespace

SiteDistances::SiteDistances(SystemState& system, const NetworkMap& map)
    : system_(system), map_(map), next_look_(system.loop, [this] { follow_pods(); }) {}

SiteDistances::Legs SiteDistances::wanted() const {
  const experiment::SitePlan& plan = system_.plan.sites;
  std::map<std::string, NetworkEnds> by_site;
  for (const NetworkEnd& end : map_.ends())
    by_site[plan.site_of(*end.parts.begin())].push_back(end);
  Legs out;
  for (const auto& [sites, ms] : plan.round_trips_ms) {
    if (ms == 0) continue;
    for (const auto& [here, there] : {sites, SitePair{sites.second, sites.first}}) {
      for (const NetworkEnd& end : by_site[here]) {
        PlacedSide placed = map_.side_against(end, by_site[there], fault::NetworkAction::Delay);
        placed.side.delay_us = milliseconds(ms).us / 2;
        const std::string key =
            end.name + end.pod_uid + " to " + there + " " + joined(placed.side.addresses, " ");
        out.emplace(key, Leg{sites, std::move(placed), probe_targets(end, by_site[there])});
      }
    }
  }
  return out;
}

Status SiteDistances::start(const Say& say) {
  if (system_.plan.sites.longest_round_trip_ms() == 0) return {};
  for (const auto& [key, leg] : wanted()) {
    const NetworkEnd& end = leg.placed.end;
    if (end.agent == nullptr) return Error{ErrorKind::Preflight, end.name + " has no agent"};
    const NetworkCall call = distance_call(key, leg.placed);
    const auto done =
        end.agent->ask(kNetworkService, call.operation, call.arguments, agent::kLease);
    if (!done) return done.error().with_context("cannot delay the traffic of " + end.name);
    applied_.emplace(key, leg);
  }
  if (Status measured = measure(say); !measured) return measured;
  const auto is_of_pod = [](const auto& one) { return !one.second.placed.end.pod_uid.empty(); };
  if (std::ranges::any_of(applied_, is_of_pod))
    say("warning: a request to a Service's cluster address gets only half of `round_trip_ms`. "
        "Pod addresses and headless Services get all of it");
  *running_ = true;
  follow_pods();
  return {};
}

Status SiteDistances::measure(const Say& say) {
  const experiment::SitePlan& plan = system_.plan.sites;
  std::vector<NetworkCall> calls;
  for (const auto& [key, leg] : applied_) {
    const Duration wait = milliseconds(plan.round_trips_ms.at(leg.sites)) + kDistanceProbeMargin;
    calls.push_back(probe_call(leg.placed.end, leg.targets, wait, kDistanceProbeAnswers));
  }
  const NetworkAnswers answers = await_together(system_.loop, calls);
  auto answer = answers.begin();
  for (const auto& [key, leg] : applied_) {
    const Result<json>& seen = *answer++;
    if (!seen) return seen.error().with_context(leg.placed.end.name);
    for (const json& one : *seen) {
      const auto took_us = one.get<std::int64_t>();
      std::int64_t& shortest = measured_us_.try_emplace(leg.sites, took_us).first->second;
      shortest = std::min(shortest, took_us);
    }
  }
  for (const auto& [sites, took_us] : measured_us_) {
    const std::string line = formatted("round trip between %s and %s: %.1f ms", sites.first.c_str(),
                                       sites.second.c_str(), static_cast<double>(took_us) / 1000);
    if (took_us < milliseconds(plan.round_trips_ms.at(sites)).us)
      return Error{ErrorKind::Preflight,
                   line + ", less than `round_trip_ms`. Only traffic through Ethernet devices " +
                       "can be delayed: use `network-delay` with `target: {tap: NAME}`"};
    say(line);
  }
  return {};
}

void SiteDistances::add(const std::string& key, const Leg& leg) {
  if (++missed_looks_[key] == kMostMissedLooks)
    system_.trouble("the distances of " + leg.placed.end.name + " could not be applied");
  if (leg.placed.end.agent == nullptr) return;
  applied_.emplace(key, leg);
  call_together(system_.loop, {distance_call(key, leg.placed)},
                [this, running = std::weak_ptr(running_), key](const NetworkAnswers& answers) {
                  if (!running.expired() && !answers.front()) applied_.erase(key);
                });
}

void SiteDistances::follow_pods() {
  const Legs now = wanted();
  for (const auto& [key, leg] : now) {
    if (!applied_.contains(key)) add(key, leg);
  }
  std::erase_if(applied_, [&](const auto& old) {
    if (now.contains(old.first)) return false;
    old.second.placed.end.agent->call(kNetworkService, "remove", {{"key", old.first}}, nullptr);
    missed_looks_.erase(old.first);
    return true;
  });
  next_look_.arm(system_.loop.now() + kDistanceLook);
}

void SiteDistances::stop() {
  next_look_.cancel();
  for (const auto& [key, leg] : std::exchange(applied_, {})) {
    const NetworkEnd& end = leg.placed.end;
    const auto removed = end.agent->ask(kNetworkService, "remove", {{"key", key}}, agent::kLease);
    if (!removed)
      system_.check(removed.error().with_context("the distances of " + end.name + " did not hold"));
    if (removed && removed->value("packets", std::int64_t{0}) > 0) carried_.insert(leg.sites);
  }
  if (!std::exchange(*running_, false)) return;
  if (carried_.empty())
    return system_.trouble(
        "no packet of the system went from one site to another, so `round_trip_ms` had no effect: "
        "put each relay, proxy and database at a site");
  for (const auto& [sites, ms] : system_.plan.sites.round_trips_ms) {
    if (ms > 0 && !measured_us_.contains(sites) && !carried_.contains(sites))
      system_.trouble("no ping and no packet of the system shows the distance between " +
                      sites.first + " and " + sites.second);
  }
}

json SiteDistances::environment() const {
  json out;
  for (const auto& [sites, ms] : system_.plan.sites.round_trips_ms) {
    json one{{"between", json::array({sites.first, sites.second})}, {"round_trip_ms", ms}};
    if (measured_us_.contains(sites)) one["measured_us"] = measured_us_.at(sites);
    out.push_back(std::move(one));
  }
  return out;
}

}  // namespace roulette::chaos::targets
