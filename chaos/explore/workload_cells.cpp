// See workload_cells.h.
#include "chaos/explore/workload_cells.h"

#include "chaos/experiment/registry.h"
#include "chaos/experiment/system_plan.h"

namespace roulette::chaos::explore {

std::string first_untested(const WorkloadCells& workload, const experiment::ExploreScope& scope,
                           std::uint64_t version) {
  std::string out = workload.untested;
  for (const auto& [kind, words] : workload.untested_without) {
    if (version >= kSurveyVersion && lists(scope.unrequested, kind))
      out += (out.empty() ? "" : "; ") + words;
  }
  return out;
}

void update_untested(const WorkloadCells& workload, const Cell& held, const judge::Verdict& verdict,
                     std::string& untested) {
  if (workload.untested_after) untested = workload.untested_after(held, verdict).value_or(untested);
}

WorkloadCells workload_cells(const experiment::Experiment& explored) {
  const auto* explorer =
      experiment::registry().find<WorkloadExplorer>(explored.system->workload->key);
  return explorer != nullptr ? explorer->cells(explored) : WorkloadCells{};
}

}  // namespace roulette::chaos::explore
