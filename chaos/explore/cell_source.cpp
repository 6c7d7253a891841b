// See cell_source.h.
#include "chaos/explore/cell_source.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "chaos/experiment/registry.h"
#include "chaos/explore/checked_cells.h"

namespace roulette::chaos::explore {

SourcedCells::SourcedCells(const experiment::Experiment& explored,
                           const experiment::ExploreScope& scope, const WorkloadCells& workload,
                           const Observation& observation)
    : explored_(explored),
      topology_(topology_of(explored, scope, workload)),
      context_{scope, workload, topology_, observation} {}

void SourcedCells::add(CellPlan more, CellPlan& out) const {
  std::ranges::move(more.not_planned, std::back_inserter(out.not_planned));
  const auto gaps =
      std::ranges::stable_partition(more.cells, [](const Cell& one) { return !one.rules.empty(); });
  if (gaps.begin() != more.cells.begin()) {
    for (Cell& cell : more.cells) cell.extends_plan = !cell.rules.empty() && is_observed(cell);
    std::ranges::move(checked_cells(explored_, context_.workload, context_.observation,
                                    {more.cells.begin(), gaps.begin()}),
                      std::back_inserter(out.cells));
  }
  std::ranges::move(gaps, std::back_inserter(out.cells));
}

CellPlan SourcedCells::first() const {
  CellPlan out;
  for (const auto& [name, source] : experiment::registry().all<CellSource>())
    add(source->first(explored_, context_), out);
  return out;
}

CellPlan SourcedCells::after(const Cell& held, const std::string& run_dir) const {
  CellPlan out;
  for (const auto& [name, source] : experiment::registry().all<CellSource>()) {
    if (!source->is_observed(held.rules)) continue;
    Result<CellPlan> more = source->after(explored_, context_, held, run_dir);
    if (more)
      add(std::move(more).value(), out);
    else
      out.cells.push_back(gap_cell("what follows from " + held.result.id, more.error().message));
  }
  return out;
}

bool is_observed(const Cell& cell) {
  static const auto kSources = experiment::registry().all<CellSource>();  // it is asked very often
  return std::ranges::any_of(
      kSources, [&cell](const auto& named) { return named.second->is_observed(cell.rules); });
}

}  // namespace roulette::chaos::explore
