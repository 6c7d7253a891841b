// How long cells and runs take, and how long the next run should be. The planner's estimates are
// corrected by what the cells that have held really took.
//
// Invariant: it follows from the exploration's record alone, and decides no cell's result.
#pragma once

#include <map>
#include <span>
#include <string>

#include "chaos/explore/workload_cells.h"

namespace roulette::chaos::explore {

class RunCosts {
 public:
  // `exploration` must outlive it. Later changes to it are not learnt from.
  RunCosts(const Exploration& exploration, const WorkloadCells& workload);

  // From its turn until the next cell's.
  [[nodiscard]] double cell_s(const Cell& cell) const;
  // From the start of a run until its first cell can begin.
  [[nodiscard]] double lead_s() const { return lead_s_; }
  // What a run takes besides its cells.
  [[nodiscard]] double overhead_s() const { return overhead_s_; }
  // For how long the next run should try cells.
  [[nodiscard]] double run_s() const;
  // Until every open cell is decided, and the closing run is over.
  [[nodiscard]] double left_s() const;

 private:
  struct Excess {  // of the measured times over the estimates
    double sum_s = 0, cells = 0;
  };
  struct OpenCells {
    double cost_s = 0, cells = 0;
    double own_runs = 0;  // cells that cannot share a run with each other
    bool has_dangerous = false;
  };
  [[nodiscard]] OpenCells open_cells() const;

  const Exploration& exploration_;
  double lead_s_ = 0, overhead_s_ = 0, closing_s_ = 0;
  double usual_excess_s_ = 0;
  std::map<std::string, Excess> excess_;  // by the grid's column
};

// The typical time from a request until its operation takes effect.
[[nodiscard]] double effect_s(const Observation& observation);
// The longest that one cell of these runs has stalled the system.
[[nodiscard]] double longest_stall_s(std::span<const RunEntry> runs);

}  // namespace roulette::chaos::explore
