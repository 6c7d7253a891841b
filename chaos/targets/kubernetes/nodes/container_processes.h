// The processes of a container or a pod, found on its node by the ids in their control groups.
//
// Invariant: a process is held by a pidfd before its control group is read for the last time, so a
// pid that was reused is never taken for it.
#pragma once

#include <string>
#include <vector>

#include "chaos/base/process/held_process.h"

namespace roulette::chaos::targets::kubernetes {

// `id`: "containerd://HEX". The oldest comes first. Empty if the container has ended.
[[nodiscard]] Result<std::vector<HeldProcess>> container_processes(const std::string& id);

// Likewise. The first holds the pod's network namespace, and outlives the restarts of the others.
[[nodiscard]] Result<std::vector<HeldProcess>> pod_processes(const std::string& pod_uid);

}  // namespace roulette::chaos::targets::kubernetes
