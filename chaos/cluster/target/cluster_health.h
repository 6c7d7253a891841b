// Whether a cluster can pay, judged by what its coordinators see and by which processes answer.
//
// Invariant: pure functions of the answers to probes. Without a coordinator's answer the state is
// Unknown, never Ok. It is for display only: no verdict reads it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

namespace roulette::chaos::cluster {

struct CoordinatorView {
  bool ready = false, node_up = false;
  std::string why_not_ready;  // as /readyz has it
  std::uint32_t threshold = 0, signers = 0;
  std::set<std::string> usable_signers;
};
// From a coordinator's /metrics; nothing if a metric is missing.
[[nodiscard]] std::optional<CoordinatorView> read_coordinator_view(std::string_view metrics);

// One round of probes, by process name.
struct ProbeRound {
  std::map<std::string, CoordinatorView> coordinators;  // those that answered
  std::map<std::string, std::string> failed;            // with the reason
  std::set<std::string> running_signers;                // according to the supervisor
};

// In order of severity. Degraded: payments work, but not through every coordinator and signer.
enum class HealthState : std::uint8_t { Ok, Degraded, Blocked, Unknown };
[[nodiscard]] const char* health_state_name(HealthState state);

struct ClusterHealth {
  HealthState state = HealthState::Unknown;
  std::string why = "no coordinator has been asked yet";  // empty when Ok
  std::uint32_t threshold = 0, signers = 0;               // 0: never reported
  std::map<std::string, std::string> unusable;  // processes that run but do not work, and why
  bool operator==(const ClusterHealth&) const = default;
};

// As the best-placed coordinator sees it: one coordinator needs a whole quorum of its own.
[[nodiscard]] ClusterHealth assess_health(const ProbeRound& round);
// `now`, without the problems that `before` did not have: one late answer is not an outage.
[[nodiscard]] ClusterHealth confirmed_health(const ClusterHealth& before, ClusterHealth now);

}  // namespace roulette::chaos::cluster
