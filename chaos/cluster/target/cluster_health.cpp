// See cluster_health.h.
#include "chaos/cluster/target/cluster_health.h"

#include <algorithm>
#include <tuple>

#include "common/base/strings.h"
#include "common/base/whole_number.h"

namespace roulette::chaos::cluster {
namespace {

std::optional<std::uint32_t> coordinator_gauge(std::string_view metrics, const std::string& name) {
  const std::string head = "\nroulette_coordinator_" + name + " ";
  const std::size_t found = metrics.find(head);
  if (found == std::string_view::npos) return std::nullopt;
  metrics.remove_prefix(found + head.size());
  const auto number = read_whole_number<std::uint32_t>(metrics.substr(0, metrics.find('\n')));
  return number ? std::optional(*number) : std::nullopt;
}

bool can_pay(const CoordinatorView& view) {
  return view.ready && view.node_up;
}

auto placing(const CoordinatorView& view) {
  const auto spare = static_cast<std::int64_t>(view.usable_signers.size()) - view.threshold;
  return std::tuple(can_pay(view), view.ready, spare);
}

// Of a coordinator that cannot pay.
std::string obstacle(const CoordinatorView& view) {
  if (view.usable_signers.size() < view.threshold)
    return "reaches " + counted(view.usable_signers.size(), "signer") + " and needs " +
           std::to_string(view.threshold);
  if (view.why_not_ready == "no-ledger") return "reaches no working ledger replica";
  if (!view.node_up) return "reaches no Bitcoin node";
  return "is not ready (" + view.why_not_ready + ")";
}

}  // namespace

std::optional<CoordinatorView> read_coordinator_view(std::string_view metrics) {
  const auto ready = coordinator_gauge(metrics, "ready");
  const auto node_up = coordinator_gauge(metrics, "node_up");
  const auto threshold = coordinator_gauge(metrics, "threshold_signers");
  const auto signers = coordinator_gauge(metrics, "group_signers");
  if (!ready || !node_up || !threshold || !signers) return std::nullopt;
  CoordinatorView view{*ready == 1, *node_up == 1, "", *threshold, *signers, {}};
  for (std::uint32_t i = 0; i < view.signers; ++i) {
    const std::string name = "signer-" + std::to_string(i);
    const auto usable = coordinator_gauge(metrics, "signer_usable{signer=\"" + name + "\"}");
    if (!usable) return std::nullopt;
    if (*usable == 1) view.usable_signers.insert(name);
  }
  return view;
}

const char* health_state_name(HealthState state) {
  switch (state) {
    case HealthState::Ok:
      return "ok";
    case HealthState::Degraded:
      return "degraded";
    case HealthState::Blocked:
      return "blocked";
    case HealthState::Unknown:
      return "unknown";
  }
  return "";
}

ClusterHealth assess_health(const ProbeRound& round) {
  if (round.coordinators.empty())
    return {HealthState::Unknown, "no coordinator answers", 0, 0, round.failed};
  const auto& [best_name, best] = *std::max_element(
      round.coordinators.begin(), round.coordinators.end(),
      [](const auto& a, const auto& b) { return placing(a.second) < placing(b.second); });
  ClusterHealth out{HealthState::Ok, "", best.threshold, best.signers, round.failed};
  for (const std::string& signer : round.running_signers)
    if (!best.usable_signers.contains(signer))
      out.unusable[signer] = "running, but the coordinators cannot use it";
  if (!can_pay(best)) {
    out.state = HealthState::Blocked;
    out.why = "no coordinator can pay: " + best_name + " " + obstacle(best);
    return out;
  }
  for (const auto& [name, view] : round.coordinators) {
    if (!can_pay(view)) {
      out.unusable[name] = obstacle(view);
      continue;
    }
    for (const std::string& signer : best.usable_signers) {
      if (view.usable_signers.contains(signer)) continue;
      out.state = HealthState::Degraded;
      out.why = name + " cannot use " + signer;
    }
  }
  return out;
}

ClusterHealth confirmed_health(const ClusterHealth& before, ClusterHealth now) {
  std::erase_if(now.unusable,
                [&](const auto& one) { return !before.unusable.contains(one.first); });
  if (before.state < now.state) {
    now.state = before.state;
    now.why = before.why;
  }
  return now;
}

}  // namespace roulette::chaos::cluster
