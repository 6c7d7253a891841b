// Cells that do not follow from the observation of an operation. A plug-in plans a few of them, has
// their runs observed, and plans the rest from those records.
#pragma once

#include <string>
#include <vector>

#include "chaos/explore/plan.h"

namespace roulette::chaos::explore {

// An observed cell with this danger is tried before all others.
inline constexpr std::uint32_t kBeforeAll = 2 * kAtEffect;

// An entry of the registry. The caller passes the cells through checked_cells().
struct CellSource {
  CellPlan (*first)(const experiment::Experiment& explored, const PlanContext& context) = nullptr;
  // Such a cell is tried alone, and with `observe: true`.
  bool (*is_observed)(const CellRules& rules) = nullptr;
  // Of an observed cell that has held in this run.
  Result<CellPlan> (*after)(const experiment::Experiment& explored, const PlanContext& context,
                            const Cell& held, const std::string& run_dir) = nullptr;
  // Optional. Why its cells cannot be shared among several copies of the system; empty if they can.
  std::string (*why_one_copy)(const experiment::Experiment& explored,
                              const experiment::ExploreScope& scope) = nullptr;
};

// Those of all sources, for one exploration.
class SourcedCells {
 public:
  // The arguments must outlive it.
  SourcedCells(const experiment::Experiment& explored, const experiment::ExploreScope& scope,
               const WorkloadCells& workload, const Observation& observation);
  SourcedCells(const SourcedCells&) = delete;
  SourcedCells& operator=(const SourcedCells&) = delete;

  [[nodiscard]] CellPlan first() const;
  // Empty unless the cell is observed. Records that cannot be read give a gap_cell().
  [[nodiscard]] CellPlan after(const Cell& held, const std::string& run_dir) const;

 private:
  void add(CellPlan more, CellPlan& out) const;

  const experiment::Experiment& explored_;
  const Topology topology_;
  const PlanContext context_;
};

[[nodiscard]] bool is_observed(const Cell& cell);

}  // namespace roulette::chaos::explore
