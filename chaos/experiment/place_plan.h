// Where the parts of a user's system run, if not on this machine: `system.hosts`,
// `system.kubernetes` and the `pods` of a part.
//
// Invariant: the file names every host, context and namespace. None is taken from the environment.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "chaos/base/text/plan_defect.h"

namespace roulette::chaos::experiment {

struct SystemPlan;

struct HostPlan {
  std::string name;
  std::string ssh;                            // the destination: "deploy@10.0.0.1", or an alias
  std::uint16_t port = 0;                     // 0: as ssh is configured
  std::string config, identity, known_hosts;  // files for ssh; empty: its own defaults
  bool sudo = false;                          // the agent runs under `sudo -n`
};

struct KubernetesPlan {
  std::string context, kubeconfig;
  std::string agent_image, agent_namespace;   // without an image, no agent is started
  std::vector<std::string> disposable_nodes;  // the only ones that `lose-node` may cut off
};

struct PodsPlan {
  std::string name_space;
  std::string selector, workload, pod;  // exactly one: "app=payout", "deployment/payout", "db-0"
  std::string container;                // empty: the pod's only one
  std::uint32_t victims = 1;            // pods that one fault hits
  std::uint32_t at_most = 16;           // pods that the part may have
};

// Of objects that the schema accepted.
[[nodiscard]] HostPlan read_host(const std::string& name, const nlohmann::json& object);
[[nodiscard]] KubernetesPlan read_kubernetes(const nlohmann::json& object);
[[nodiscard]] PodsPlan read_pods(const nlohmann::json& object);

// The pointers start at `system`.
[[nodiscard]] std::optional<PlanDefect> hosts_defect(const SystemPlan& system);
[[nodiscard]] std::optional<PlanDefect> pods_defect(const SystemPlan& system);

// For approvals and reports: "pods app=payout in namespace pay of context staging".
[[nodiscard]] std::string pods_text(const PodsPlan& pods, const KubernetesPlan& kubernetes);

}  // namespace roulette::chaos::experiment
