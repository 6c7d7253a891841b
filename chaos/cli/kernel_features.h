// The version of Linux that each feature needs, for `roulette doctor`.
//
// Invariant: an old version is only a warning, because a vendor may have added the feature to it.
// A run asks the kernel itself.
#pragma once

#include <vector>

#include "chaos/cli/installation.h"

namespace roulette::chaos::cli {

// This machine's kernel, and then one finding for each version that a feature needs.
[[nodiscard]] std::vector<DoctorFinding> kernel_features();

}  // namespace roulette::chaos::cli
