// Holds planned cells against the explored file, and says in a sentence what each one does.
//
// Invariant: a cell that the file does not allow is replaced by one that prevents a pass.
#pragma once

#include <vector>

#include "chaos/explore/plan.h"

namespace roulette::chaos::explore {

[[nodiscard]] std::vector<Cell> checked_cells(const experiment::Experiment& explored,
                                              const WorkloadCells& workload,
                                              const Observation& observation,
                                              std::vector<Cell> cells);

}  // namespace roulette::chaos::explore
