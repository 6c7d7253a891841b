// The signing workload on a user's own system (`system.signing`).
//
// Invariant: faults are allowed only after a signature has verified under the file's test key.
#pragma once

#include <memory>

#include "chaos/workload/workload.h"

namespace roulette::chaos::workload::signing {

[[nodiscard]] Result<std::unique_ptr<Workload>> make_system_signing(const WorkloadContext& context);

}  // namespace roulette::chaos::workload::signing
