// What is refused about the pods of a part, and what the user is warned of.
//
// Invariant: nothing here changes the cluster. What the file alone shows is refused earlier, in
// pod_plan.cpp.
#pragma once

#include <string>
#include <vector>

#include "chaos/experiment/system_plan.h"
#include "chaos/targets/kubernetes/kubernetes_api.h"
#include "chaos/targets/kubernetes/pod_facts.h"

namespace roulette::chaos::targets::kubernetes {

[[nodiscard]] inline bool gets_signals(const experiment::PartPlan& part) {
  return part.signals.kill || part.signals.term || part.signals.pause;
}

[[nodiscard]] inline bool replaces_killed_pods(const experiment::PartPlan& part) {
  return (part.signals.kill || part.signals.term) && pods_of(part)->replaceable.value_or(false);
}

// The permissions and the agent that the part's faults need. Blocks.
[[nodiscard]] Status check_pod_access(KubernetesApi& api, const experiment::SystemPlan& system,
                                      const experiment::PartPlan& part);
// Whether the part's faults may hit these pods.
[[nodiscard]] Status check_pods(const experiment::SystemPlan& system,
                                const experiment::PartPlan& part,
                                const std::vector<PodFacts>& pods);
// A fault of this part must not end or cut off a container of another. Blocks.
[[nodiscard]] Status check_pods_are_unshared(KubernetesApi& api,
                                             const experiment::SystemPlan& system,
                                             const experiment::PartPlan& part,
                                             const std::vector<PodFacts>& pods);
// Blocks.
[[nodiscard]] std::vector<std::string> pod_warnings(KubernetesApi& api,
                                                    const experiment::SystemPlan& system,
                                                    const experiment::PartPlan& part,
                                                    const std::vector<PodFacts>& pods);

}  // namespace roulette::chaos::targets::kubernetes
