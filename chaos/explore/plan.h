// The cells of an exploration: which fault is tried at which point, and how dangerous that is.
//
// Invariant: the cells follow from the file and the observation alone, so a verifier can plan them
// again. They stay within the scope, and each is a valid fault of the file. Whatever is left out is
// stated. No method or program is known by name.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "chaos/experiment/explore_scope.h"
#include "chaos/explore/record/exploration.h"

namespace roulette::chaos::explore {

inline constexpr std::uint32_t kMostChainMs = 40'000;  // `for_ms` of a chain fault
inline constexpr std::uint32_t kMostAttempts = 3;      // of one cell

struct Plan {
  std::vector<Cell> cells;  // in the order of the grid's rows
  std::vector<std::string> not_planned;
};

[[nodiscard]] Plan plan_cells(const experiment::Experiment& explored,
                              const experiment::ExploreScope& scope,
                              const Observation& observation);

// Whether a second kill is tried during the recovery from this cell.
[[nodiscard]] bool has_second_faults(const Cell& cell);
// `recovery`: what the system did when it recovered from `first`.
[[nodiscard]] Plan plan_second_faults(const experiment::Experiment& explored,
                                      const experiment::ExploreScope& scope,
                                      const Observation& observation, const Cell& first,
                                      const std::vector<Step>& recovery);

// Stands for something that a `pass` needs and no run can show. It has no fault and is never tried.
[[nodiscard]] Cell gap_cell(const std::string& name, const std::string& reason);

// No fault but slow blocks.
[[nodiscard]] Cell hold_cell(std::uint32_t for_ms);

}  // namespace roulette::chaos::explore
