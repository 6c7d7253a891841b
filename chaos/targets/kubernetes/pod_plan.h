// `system.kubernetes` of an experiment file, and the `pods` of a part.
//
// Invariant: the file names every context and namespace. None is taken from the environment.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "chaos/experiment/system_plan.h"

namespace roulette::chaos::targets::kubernetes {

struct KubernetesPlan final : experiment::PlacePlan {
  std::string context, kubeconfig;
  std::string agent_image, agent_namespace;       // without an image, no agent is started
  std::string runtime_socket;                     // on the nodes; empty: agents do not get it
  std::vector<std::string> disposable_nodes;      // the only ones that `lose-node` may cut off
  std::string name_space, release;                // if it describes itself
  std::vector<std::string> ignored, replaceable;  // likewise: "daemonset/logs"

  [[nodiscard]] std::vector<std::string> destinations() const override;
};

struct PodsPlan {
  std::string name_space;
  std::string selector, workload, pod;  // exactly one: "app=payout", "deployment/payout", "db-0"
  std::string container;                // empty: the pod's only one
  std::uint32_t victims = 1;            // pods that one fault hits
  std::uint32_t at_most = 16;           // pods that the part may have
  // True: a killed pod may be deleted, to spare it a back-off. False: no fault may remove one.
  std::optional<bool> replaceable;
  bool own_grace_period = false;   // after SIGTERM, in place of the fault's 5 seconds
  bool reads_credentials = false;  // see node_credentials.h
};

// Of a value that the schema accepted.
[[nodiscard]] KubernetesPlan read_kubernetes_plan(const json& object);
[[nodiscard]] experiment::PlaceKind kubernetes_kind();
[[nodiscard]] experiment::PartKind pods_kind();

// Of a file that has the key.
[[nodiscard]] const KubernetesPlan& kubernetes_of(const experiment::SystemPlan& system);
// `blast_radius.pods`: how many pods of one part one fault may take down.
[[nodiscard]] std::uint32_t most_pods_down(const experiment::SystemPlan& system);
// Null for a part of another kind.
[[nodiscard]] inline const PodsPlan* pods_of(const experiment::PartPlan& part) {
  return std::any_cast<PodsPlan>(&part.target.own);
}

// For approvals and reports: "pods app=payout in namespace pay of context staging".
[[nodiscard]] std::string pods_text(const PodsPlan& pods, const KubernetesPlan& cluster);

}  // namespace roulette::chaos::targets::kubernetes
