// See cell_rule.h. rules_json() is in exploration_json.cpp.
#include "chaos/explore/record/cell_rule.h"

#include <algorithm>

namespace roulette::chaos::explore {

CellTrigger trigger_of(const Step& step) {
  return {step.point, step.after, step.occurrence, step.own};
}

std::string kind_of(const CellRule& rule) {
  if (rule.recover && targets::takes_records(rule.recover->how))
    return targets::recover_name(rule.recover->how);
  return rule.kind;
}

bool is_rolling_restart(const CellRules& rules) {
  return rules.size() > 1 && std::ranges::all_of(rules, [](const CellRule& rule) {
           return rule.form == RuleForm::Signal && !rule.during_recovery;
         });
}

std::string kind_of(const CellRules& rules) {
  if (rules.empty()) return "";
  if (is_rolling_restart(rules)) return kRollingRestart;
  const std::optional<CellRecovery>& recover = rules.front().recover;
  const bool prepares_probe = rules.front().form == RuleForm::Signal && recover &&
                              recover->how != targets::RecoverHow::Continue &&
                              rules.back().form == RuleForm::Probe;
  return kind_of(prepares_probe ? rules.back() : rules.front());
}

bool has_fault_in_recovery(const CellRules& rules) {
  return std::ranges::any_of(rules, &CellRule::during_recovery);
}

bool ends_at_provoked_call(const CellRules& rules) {
  return !rules.empty() && rules.back().during_recovery && rules.back().trigger;
}

bool is_wear(const CellRules& rules) {
  return rules.size() > 1 && rules.front().trigger &&
         std::ranges::count(rules, rules.front()) == std::ssize(rules);
}

bool hits(const CellRule& rule, const CellTarget& victim) {
  const bool is_party =
      rule.target.kind == TargetKind::Sender || rule.target.kind == TargetKind::Receiver;
  return rule.target == victim || (victim.kind == TargetKind::Part && is_party &&
                                   rule.among.size() == 1 && rule.among.front() == victim.name);
}

std::uint64_t duration_ms(const CellRule& rule) {
  std::uint64_t out = rule.recover ? rule.recover->after_ms : 0;
  for (const char* name : {kForMs, kDelayMs}) {
    if (const auto found = rule.parameters.find(name); found != rule.parameters.end())
      out += found->second;
  }
  return out;
}

}  // namespace roulette::chaos::explore
