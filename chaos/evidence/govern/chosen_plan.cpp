// See chosen_plan.h.
#include "chaos/evidence/govern/chosen_plan.h"

#include "chaos/evidence/govern/exploration_plan.h"

namespace roulette::chaos::evidence::govern {

std::uint64_t choose_plan(const GovernanceState& state, const json& deed, std::int64_t at) {
  std::uint64_t named = 0;
  for (auto plan = state.plans().rbegin(); plan != state.plans().rend(); ++plan) {
    if (state.plan_defect(plan->first, deed, at).empty()) return plan->first;
    const json& facts = plan->second.facts;
    if (named == 0 && (facts.at("name") == deed.at("name") || explores_file_of(facts, deed)))
      named = plan->first;
  }
  return named;
}

std::string run_defect(const GovernanceState& state, const json& deed, std::int64_t at) {
  if (state.lever()) return "the lever is engaged: " + state.lever()->reason;
  if (!state.needs_approval(deed)) return "";
  const std::uint64_t plan = choose_plan(state, deed, at);
  if (plan != 0) return state.plan_defect(plan, deed, at);
  return "it needs a plan with " + std::to_string(state.people().approvals_needed) +
         " approvals, and this file has none";
}

}  // namespace roulette::chaos::evidence::govern
