// Another image for a container of a pod, for an upgrade. The pod is changed in place, so the
// kubelet restarts only that container. A change of its template would start a rollout.
//
// Invariant: one request changes the image and notes the old one on the pod, so any later run can
// say how to undo it. An empty `image` means that old one.
#pragma once

#include <string>
#include <vector>

#include "chaos/targets/kubernetes/kubernetes_api.h"
#include "chaos/targets/kubernetes/pod_facts.h"

namespace roulette::chaos::targets::kubernetes {

[[nodiscard]] std::vector<PodFacts> pods_lacking(std::vector<PodFacts> pods,
                                                 const std::string& image);
// Those that get the image next: the first that lacks it. The old image goes at once to all that
// are not ready, because the part would not be ready for the next one before.
[[nodiscard]] std::vector<PodFacts> next_pods(const std::vector<PodFacts>& pods,
                                              const std::string& image);
[[nodiscard]] CurlRequest image_request(const KubernetesApi& api, const PodsPlan& plan,
                                        const PodFacts& pod, const std::string& image);
// The command for those of them that a run has changed; empty if there are none.
[[nodiscard]] std::string undo_images(const KubernetesApi& api, const PodsPlan& plan,
                                      const std::vector<PodFacts>& pods);

// Before a run: none has the image of another run, and each can get that of the part's upgrade.
// Blocks, and changes nothing.
[[nodiscard]] Status check_images(const KubernetesApi& api, const experiment::PartPlan& part,
                                  const std::vector<PodFacts>& pods);
// An error if a node cannot get the new image.
[[nodiscard]] Status check_pulled(const std::vector<PodFacts>& pods);

}  // namespace roulette::chaos::targets::kubernetes
