// See repairs.h.
#include "chaos/explore/repairs.h"

#include <algorithm>

#include "chaos/experiment/part_plan.h"
#include "chaos/record/cell_result.h"

namespace roulette::chaos::explore {

RunRepairs repairs_of(const RecoveryCalls& calls, const CellRules& rules) {
  RunRepairs out;
  for (const CallAfterChange& one : calls.after_changes) {
    const Step& step = one.call.step;
    out.seen.emplace(Repair{step.via, step.point, step.occurrence, one.change}, one);
  }
  for (const auto& [rule, changes] : calls.changes_at_faults) {
    if (rule >= rules.size() || !rules[rule].during_recovery) continue;
    const CellTrigger at = rules[rule].trigger.value_or(CellTrigger{});
    const auto point = experiment::parse_call_point(at.point);
    if (!point) continue;
    for (const FileChange& change : changes)
      out.hit.insert({point->part, at.point, at.occurrence, change});
  }
  return out;
}

std::string repairs_waiver_remedy(const std::string& part) {
  return "list " + part + " under `explore.untested_repairs`";
}

void waive_repairs(const experiment::ExploreScope& scope, std::vector<std::string>& waivers) {
  if (scope.untested_repairs.empty()) return;
  record::note_once(waivers, "all-repairs-tested");
  std::ranges::sort(waivers);
}

}  // namespace roulette::chaos::explore
