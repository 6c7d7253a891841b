// A fault can leave damage that shows only when the next run starts the parts again: an order that
// was reported as failed is then paid. This finds the cells of the earlier run that may be to
// blame.
//
// Invariant: like all suspects, they only decide what is tried next.
#pragma once

#include <filesystem>

#include "chaos/explore/workload_cells.h"

namespace roulette::chaos::explore {

// The likeliest first. Empty unless every violation of `verdict` is about an operation of an
// earlier run. `folder` is that of the exploration.
[[nodiscard]] Result<CellList> earlier_causes(const WorkloadCells& workload,
                                              const Exploration& exploration,
                                              const std::filesystem::path& folder,
                                              const judge::Verdict& verdict);

}  // namespace roulette::chaos::explore
