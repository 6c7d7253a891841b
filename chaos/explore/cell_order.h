// Which open cells the next run gets, and in which order: the most danger per second first. Each
// cell makes those like it count for a little less, so the first minutes have many kinds.
//
// Invariant: a run has at most one disk cell, as its first. The same record gives the same order.
#pragma once

#include <cstddef>
#include <set>

#include "chaos/explore/workload_cells.h"

namespace roulette::chaos::explore {

// Costs are estimates, so a run gets so many times the cells that should fit. Its `duration_s` ends
// it.
inline constexpr double kSpareCells = 2;

struct BatchLimits {
  double load_s = 0;  // about how long the cells may take; the first is taken in any case
  std::size_t most_cells = 0;
  std::set<std::size_t> busy = {};      // not to be taken
  std::set<std::size_t> set_back = {};  // to be taken after the others
};

// Empty only if no cell is open that is not busy.
[[nodiscard]] CellList next_batch(const WorkloadCells& workload, const Exploration& exploration,
                                  const BatchLimits& limits);

// Where the workload's holds are long, a run that can pass spends most of its time waiting. So the
// first runs after the observation are surveys (`sequence.survey`) of the quick cells, and of the
// likeliest slow ones. Empty if none is due.
[[nodiscard]] CellList survey_batch(const WorkloadCells& workload, const Exploration& exploration);

}  // namespace roulette::chaos::explore
