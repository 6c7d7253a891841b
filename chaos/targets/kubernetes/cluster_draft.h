// The draft of an experiment, from the workloads in one namespace of a Kubernetes cluster.
//
// Invariant: it only lists workloads. Of each it writes names, numbers of replicas and ports, and
// never an argument, a variable or an annotation, which may hold a secret.
#pragma once

#include <string>

#include "chaos/cli/discover/discovered_draft.h"

namespace roulette::chaos::targets::kubernetes {

[[nodiscard]] Result<cli::Discovery> discover_workloads(const std::string& context,
                                                        const std::string& name_space,
                                                        bool signing);

}  // namespace roulette::chaos::targets::kubernetes
