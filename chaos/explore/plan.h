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

inline constexpr std::uint32_t kMostAttempts = 3;  // of one cell

struct CellPlan {
  std::vector<Cell> cells;  // in the order of the grid's rows
  std::vector<std::string> not_planned;
};

[[nodiscard]] CellPlan plan_cells(const experiment::Experiment& explored,
                                  const experiment::ExploreScope& scope,
                                  const WorkloadCells& workload, const Observation& observation);

// Whether a second fault is tried during the recovery from this cell: a crash of the sender, with
// the trigger of an effect. A poll can have that trigger too, and no record tells the two apart.
[[nodiscard]] bool has_second_faults(const WorkloadCells& workload, const Observation& observation,
                                     const Cell& cell);
// `recovery`: what the system did when it recovered from `first`.
[[nodiscard]] CellPlan plan_second_faults(const experiment::Experiment& explored,
                                          const experiment::ExploreScope& scope,
                                          const WorkloadCells& workload,
                                          const Observation& observation, const Cell& first,
                                          const std::vector<Step>& recovery);

// These two leave checked_cells() to the caller, which keeps only the new cells.
// `first` followed by each fault at a step that it provokes (observe/provoked.h).
[[nodiscard]] std::vector<Cell> draft_provoked_faults(const experiment::Experiment& explored,
                                                      const experiment::ExploreScope& scope,
                                                      const WorkloadCells& workload,
                                                      const Observation& observation,
                                                      const Cell& first, const Step& provoked);
// The pauses of senders again, for a scope with a longer `pause_ms`.
[[nodiscard]] std::vector<Cell> draft_longer_pauses(const experiment::Experiment& explored,
                                                    const experiment::ExploreScope& scope,
                                                    const WorkloadCells& workload,
                                                    const Observation& observation);

// Stands for something that a `pass` needs and no run can show. It has no fault and is never tried.
[[nodiscard]] Cell gap_cell(const std::string& name, const std::string& reason);

// The planned cell of KindRole::Hold with another length. Its danger is 0.
[[nodiscard]] Cell longer_hold(const WorkloadHold& hold, const Cell& planned, std::uint32_t for_ms);

}  // namespace roulette::chaos::explore
