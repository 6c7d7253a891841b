// Which open cells the next run gets, and how long the rest of the plan will take.
//
// The cells that extend the plan come first, each in a run of its own. Then three of five runs get
// long cells and the others quick ones, the most dangerous first. The search comes last.
// Invariants: no cell is in two runs at once, except the closing ones. A run has at most one disk
// cell, as its first. The schedule follows from the record alone, and decides no cell's result.
#pragma once

#include <cstdint>

#include "chaos/explore/workload_cells.h"

namespace roulette::chaos::explore {

// The last attempt of a cell that is in doubt: no other run may then stall the machine.
[[nodiscard]] bool needs_idle_machine(const Cell& cell);

class Schedule {
 public:
  // `copies`: how many runs go on at once. The arguments must outlive it.
  Schedule(const Exploration& exploration, const WorkloadCells& workload, std::uint32_t copies);

  // With the closing cells at its end. The others take about `most_s` at most, but there is always
  // one. Empty if every open cell is in a run.
  [[nodiscard]] CellList next_cells(double most_s) const;

  // From its turn until the next cell's. The planner's estimate is corrected by the runs so far.
  [[nodiscard]] double cell_s(const Cell& cell) const;
  // What a run takes besides its cells: its start, its closing cells and its watch.
  [[nodiscard]] double overhead_s() const { return overhead_s_; }
  // For how long a run should try cells.
  [[nodiscard]] double load_s() const;
  // Until every cell outside the search is decided. `now_s`: Unix time.
  [[nodiscard]] double left_s(std::int64_t now_s) const;

 private:
  [[nodiscard]] CellList ranked() const;
  [[nodiscard]] CellList batch_of(const CellList& order, double left_s) const;
  [[nodiscard]] bool wants_long_cells() const;

  const Exploration& exploration_;
  const WorkloadCells& workload_;
  const std::uint32_t copies_;
  CellList waiting_;    // open, and in no run
  double extra_s_ = 0;  // that a cell takes beyond its estimate, for the timers of the system
  double overhead_s_ = 0;
};

}  // namespace roulette::chaos::explore
