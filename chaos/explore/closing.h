// The closing run: after the last cell, every part in scope is restarted and the system is watched.
// Some damage shows only then, such as a record that the next start takes for unfinished work.
//
// Invariant: the start of the run restarts the parts that runs start. Each other part is restarted
// by a cell that has been tried before, so the run needs no approval of its own and holds no cell.
// `verify` asks these functions too, so they are part of the format of explore.json.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "chaos/explore/workload_cells.h"

namespace roulette::chaos::explore {

// The parts that keep running between two runs.
[[nodiscard]] std::vector<std::string> lasting_parts(const experiment::Experiment& explored);

// For each of those parts, the mildest cell that restarts it at any time. A part has none if the
// scope leaves it out, or every kind of restart.
[[nodiscard]] CellList closing_cells(const WorkloadCells& workload, const Exploration& exploration,
                                     const std::vector<std::string>& lasting);

// If one of those parts has no such cell: adds `all-parts-restarted` to `waivers`, which stays
// sorted, and returns the sentence for `not_planned`.
std::optional<std::string> waive_missing_restarts(const Exploration& exploration,
                                                  const std::vector<std::string>& lasting,
                                                  std::vector<std::string>& waivers);

// Once every cell has had its turn and nothing was found: the copies of the system on which a
// closing run is still to be tried. Nothing stands for the original.
[[nodiscard]] std::vector<std::optional<std::uint32_t>> unclosed_copies(
    const Exploration& exploration);
[[nodiscard]] inline bool needs_closing_run(const Exploration& exploration) {
  return !unclosed_copies(exploration).empty();
}

// The load of a closing run without cells. `verify` requires the first; the second is no shorter.
[[nodiscard]] std::uint32_t least_closing_load_s(const Observation& observation);
[[nodiscard]] std::uint32_t closing_load_s(const WorkloadCells& workload,
                                           const Observation& observation,
                                           std::span<const RunEntry> earlier);

}  // namespace roulette::chaos::explore
