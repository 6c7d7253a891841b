// Several of a user's own systems as the variants of one comparison.
//
// Invariant: each variant is its own file's `system` under the first file's seed, load and faults,
// and is a complete experiment, checked like any file. A fault that a variant cannot have is an
// error or is named in its notes. Runs nothing.
#pragma once

#include <vector>

#include "chaos/engine/comparison/compare.h"

namespace roulette::chaos::engine {

inline constexpr std::size_t kMaxComparedFiles = 16;

// Not too many, with different names, and with one workload apart from the built-in cluster's.
[[nodiscard]] Status check_comparable(const std::vector<experiment::Experiment>& files);
// A user's system as the only variant, unchanged.
[[nodiscard]] ComparePlan plan_system(const experiment::Experiment& file);

// The first file is the reference. Timed faults keep the times that its schedule draws. A member
// of its quorum stands for the member at the same position, modulo the size of the other quorum;
// any other part or tap must have the same name. Probes depend on the quorum and are left out.
[[nodiscard]] Result<ComparePlan> plan_system_compare(
    const std::vector<experiment::Experiment>& files);

}  // namespace roulette::chaos::engine
