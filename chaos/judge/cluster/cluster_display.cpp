// What displays show of the built-in cluster: its labels and details. See checkers.h.
#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <utility>

#include <nlohmann/json.hpp>

#include "chaos/judge/cluster/checkers.h"
#include "chaos/judge/cluster/timelines.h"

namespace roulette::check {
namespace {

using Json = nlohmann::ordered_json;

std::string role_in(const std::string& process) {
  return process.substr(0, process.rfind('-'));
}

std::vector<Lane> lanes_of(const ClusterEvents& events, std::vector<std::string>& steps) {
  std::map<std::string, Lane> lanes;
  const auto add = [&](const char* step, const auto& list) {
    for (const EventHead& e : list) lanes[e.process].steps.push_back({e.t_us, steps.size(), e.at});
    steps.emplace_back(step);
  };
  add("answer", events.answers);
  add("session", events.opened);
  add("share", events.released);
  add("aggregate", events.aggregated);
  add("broadcast", events.broadcasts);
  add("checkpoint", events.digests);
  for (const UpDown& change : events.up_down) {
    std::vector<Lane::Away>& away = lanes[change.name].away;
    const bool down = !away.empty() && away.back().time.to == kForever;
    if (!change.up && !down) away.push_back({{change.t_us, kForever}, change.why, change.at});
    if (change.up && down) away.back().time.to = change.t_us;
  }
  std::vector<Lane> out;
  for (auto& [name, lane] : lanes) {
    if (role_in(name) == "tool") continue;
    out.push_back(
        {name, role_in(name), "events.ndjson", std::move(lane.steps), std::move(lane.away)});
  }
  // The clients' side first, then along the way of a payment.
  static constexpr std::array kOrder{"coordinator", "signer", "ledger", "etcd", "bitcoind"};
  std::ranges::stable_sort(
      out, {}, [](const Lane& lane) { return std::find(kOrder.begin(), kOrder.end(), lane.role); });
  return out;
}

// A signer that is down costs nobody anything, so the outage is the longest time in which nothing
// was signed. Where the test kept the quorum away on purpose, that time is the test's.
void describe_outage(const History& history, Details& details) {
  if (std::ranges::any_of(history.experiment.faults, &chaos::FaultRule::over_budget) ||
      std::ranges::none_of(history.faults, &FaultRecord::fired))
    return;
  Recoveries& outage = details.outages["signing"] = {{0}, 0};
  const Phases phases = phases_of(history.events);
  if (!phases.undisturbed || !phases.drain) return;
  for (const Interval& stall : signing_stalls(history, {*phases.undisturbed, *phases.drain})) {
    const double ms = Wait{stall.from, stall.to}.ms();
    if (ms > outage.ms.front()) outage = {{ms}, stall.to == *phases.drain ? 1U : 0U};
  }
}

}  // namespace

Labels cluster_labels(const chaos::ClusterPlan& plan) {
  Labels out;
  out.operation = "payment";
  out.operation_latency = "request to broadcast";
  out.signing_latency = "request to signature";
  out.record_folders = "state/, logs/";
  out.signature_file = "identity.dsse.json";
  for (const std::string role : {"signer", "coordinator", "ledger", "etcd", "bitcoind"}) {
    out.components.push_back({role, "systemctl restart 'roulette-" + role + "@*' on its host",
                              "/readyz returns 200, or its own probe passes"});
  }
  out.process_suffix = "-N";
  Json shape{{"scheme", plan.scheme},
             {"vault", plan.vault},
             {"signers", plan.signers},
             {"threshold", plan.threshold},
             {"coordinators", plan.coordinators},
             {"ledgers", plan.ledgers},
             {"etcd", plan.etcd},
             {"log", plan.log},
             {"block_interval_ms", plan.block_interval_ms}};
  out.plan_json = Json{{"cluster", shape}}.dump();
  shape.update({{"nodes", plan.nodes}, {"client_signatures", plan.client_signatures}});
  out.identity_json = shape.dump();
  return out;
}

void describe_cluster(const History& history, Details& details) {
  describe_payments(history, progress_until(history, first_held(history)), details);
  details.waits = payment_waits(history, progress_until(history, first_signed(history)));
  details.lanes = lanes_of(history.events, details.steps);
  std::set<std::string> signers;
  for (const UpDown& change : history.events.up_down) {
    if (role_in(change.name) != "signer") continue;
    if (change.up)
      signers.insert(change.name);
    else
      signers.erase(change.name);
    details.members_up.emplace_back(change.t_us, static_cast<int>(signers.size()));
  }
  describe_outage(history, details);
  if (const auto key = history.wallet_key())
    details.public_key.assign(key->data(), key->data() + key->size());
}

}  // namespace roulette::check
