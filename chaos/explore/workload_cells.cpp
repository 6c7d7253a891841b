// See workload_cells.h.
#include "chaos/explore/workload_cells.h"

#include "chaos/experiment/registry.h"
#include "chaos/experiment/system_plan.h"
#include "common/base/strings.h"

namespace roulette::chaos::explore {
namespace {

void append_untested(std::string& untested, const std::string& words) {
  if (!words.empty()) untested += (untested.empty() ? "" : "; ") + words;
}

// Only a part that the run starts on this machine can be traced.
std::string untraced_parts_words(const experiment::SystemPlan& system,
                                 const std::vector<std::string>& dependencies) {
  std::vector<std::string> names;
  for (const experiment::PartPlan& part : system.parts) {
    const bool is_traced = part.is_started_by_run() && !part.is_remote();
    if (!is_traced && !lists(dependencies, part.name)) names.push_back(part.name);
  }
  return names.empty() ? "" : "system calls of " + joined(names, ", ") + " not tested";
}

}  // namespace

std::string first_untested(const WorkloadCells& workload, const experiment::ExploreScope& scope) {
  std::string out = workload.untested;
  for (const auto& [kind, words] : workload.untested_without) {
    if (lists(scope.unrequested, kind)) append_untested(out, words);
  }
  append_untested(out, workload.untraced);
  return out;
}

void update_untested(const WorkloadCells& workload, const Cell& held, const judge::Verdict& verdict,
                     std::string& untested) {
  if (!workload.untested_after) return;
  const std::optional<std::string> rest = workload.untested_after(held, verdict);
  if (!rest) return;
  untested = *rest;
  append_untested(untested, workload.untraced);
}

bool PlanContext::is_member(const std::string& part) const {
  return workload.quorum && lists(workload.quorum->members, part);
}

WorkloadCells workload_cells(const experiment::Experiment& explored) {
  const auto* explorer =
      experiment::registry().find<WorkloadExplorer>(explored.system->workload->key);
  WorkloadCells out = explorer != nullptr ? explorer->cells(explored) : WorkloadCells{};
  out.untraced = untraced_parts_words(*explored.system, out.dependencies);
  if (const auto scope = experiment::explore_scope(explored); scope && scope->has_short_absences)
    append_untested(out.untraced, "absences of more than " + std::to_string(scope->absence_ms) +
                                      " ms not tested");
  return out;
}

}  // namespace roulette::chaos::explore
