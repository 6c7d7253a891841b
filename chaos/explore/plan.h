// The cells of an exploration: which fault is tried at which point, and how dangerous that is.
//
// Invariant: the cells follow from the file and the observation alone. They stay within the scope,
// and each is a valid fault of the file. Whatever is left out is stated.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "chaos/explore/workload_cells.h"

namespace roulette::chaos::explore {

struct CellPlan {
  std::vector<Cell> cells;  // in the order of the grid's rows
  std::vector<std::string> not_planned;
};

[[nodiscard]] CellPlan plan_cells(const experiment::Experiment& explored,
                                  const experiment::ExploreScope& scope,
                                  const WorkloadCells& workload, const Observation& observation);

// `recovery`: what the system did when it recovered from `first`.
[[nodiscard]] std::vector<Cell> plan_second_faults(const experiment::Experiment& explored,
                                                   const experiment::ExploreScope& scope,
                                                   const WorkloadCells& workload,
                                                   const Observation& observation,
                                                   const Cell& first,
                                                   const std::vector<Step>& recovery);

// `first` followed by each fault at a step that it provokes (observe/provoked.h). It leaves
// checked_cells() to the caller, which keeps only the new cells.
[[nodiscard]] std::vector<Cell> draft_provoked_faults(const experiment::Experiment& explored,
                                                      const experiment::ExploreScope& scope,
                                                      const WorkloadCells& workload,
                                                      const Observation& observation,
                                                      const Cell& first, const Step& provoked);

// Stands for something that a `pass` needs and no run can show. It has no fault and is never tried.
[[nodiscard]] Cell gap_cell(const std::string& name, const std::string& reason);

}  // namespace roulette::chaos::explore
