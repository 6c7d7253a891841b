// See earlier_causes.h.
#include "chaos/explore/earlier_causes.h"

#include <algorithm>
#include <string>
#include <vector>

#include "chaos/explore/outcome.h"

namespace roulette::chaos::explore {
namespace {

// As it would be in the run that requested the operation.
judge::Finding as_own_finding(const WorkloadCells& workload, const judge::Finding& finding) {
  judge::Finding out = finding.because(finding);  // a cause names the effect
  out.arguments[workload.operation_argument] =
      finding.text_argument(workload.earlier_operation_argument);
  return out;
}

}  // namespace

Result<CellList> earlier_causes(const WorkloadCells& workload, const Exploration& exploration,
                                const std::filesystem::path& folder,
                                const judge::Verdict& verdict) {
  const std::vector<judge::Finding>& violations = verdict.findings.fail;
  const auto is_earlier = [&workload](const judge::Finding& finding) {
    return is_about_earlier_run(workload, finding);
  };
  if (violations.empty() || !std::ranges::all_of(violations, is_earlier)) return CellList{};
  const std::string name = violations.front().text_argument("run");
  const auto run = std::ranges::find(exploration.runs, "runs/" + name, &RunEntry::folder);
  if (run == exploration.runs.end()) return CellList{};  // it ended with an error
  std::vector<judge::Finding> findings;
  for (const judge::Finding& finding : violations) {
    if (finding.text_argument("run") == name) findings.push_back(as_own_finding(workload, finding));
  }
  const CellList tried = cells_named(exploration, run->cells);
  std::vector<const Cell*> cells;
  for (const std::size_t i : tried) cells.push_back(&exploration.cells[i]);
  const Result<RunOutcome> outcome = read_cells(workload, folder / run->folder, &findings, cells);
  if (!outcome) return outcome.error();
  CellList out;
  for (const std::size_t position : outcome->suspects) out.push_back(tried[position]);
  return out;
}

}  // namespace roulette::chaos::explore
