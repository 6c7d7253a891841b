// Rules held against the table of faults: see fault_rules.h.
#include "chaos/experiment/fault_rules.h"

#include <algorithm>

#include "chaos/experiment/system_plan.h"
#include "chaos/fault/fault_kind.h"

namespace roulette::chaos::experiment {

std::optional<PlanDefect> load_defect(const WorkloadPlan& load) {
  if (load.min_amount_sat > load.max_amount_sat)
    return PlanDefect{"/workload/min_amount_sat", "min_amount_sat is more than max_amount_sat"};
  if (load.clients == 0 && load.rate_per_s == 0)
    return PlanDefect{"/workload", "no clients and no rate: nothing would be asked"};
  if (load.undisturbed_s < load.duration_s) return std::nullopt;
  return PlanDefect{"/workload", "undisturbed_s (" + std::to_string(load.undisturbed_s) +
                                     ") leaves no time for faults in duration_s"};
}

std::optional<PlanDefect> time_defect(const FaultRule& rule, const WorkloadPlan& load) {
  const auto* timed = std::get_if<AtTrigger>(&rule.trigger);
  if (timed == nullptr || timed->at_ms < load.duration_s * 1000) return std::nullopt;
  return PlanDefect{"/trigger/at_ms", "after the load's end (duration_s): it could not fire"};
}

std::optional<PlanDefect> kind_defect(const FaultRule& rule) {
  const std::string& name = rule.fault->name;
  if (const auto& fitting = rule.fault->recoveries;
      std::ranges::count(fitting, rule.recover.how) == 0) {
    return PlanDefect{"/recover", name + " is not recovered by `" +
                                      targets::recover_name(rule.recover.how) +
                                      "`: leave `recover` out" +
                                      (fitting.front() == targets::RecoverHow::None
                                           ? ""
                                           : std::string(", or write `how: ") +
                                                 targets::recover_name(fitting.front()) + "`")};
  }
  fault::FaultParameters given = rule.fault.parameters;
  for (const fault::FaultParameter& wanted : rule.fault->parameters) {
    const auto value = given.extract(wanted.name);
    if (!value && wanted.optional) continue;
    if (wanted.needs_point && !std::holds_alternative<PointTrigger>(rule.trigger))
      return PlanDefect{"/" + wanted.name,
                        "it begins when the fault waits for its point: write a "
                        "`trigger` with a `point`, or leave it out"};
    if (value && value.mapped() >= wanted.least && value.mapped() <= wanted.most) continue;
    return PlanDefect{"/" + wanted.name, name + " needs `" + wanted.name + "`, from " +
                                             std::to_string(wanted.least) + " to " +
                                             std::to_string(wanted.most)};
  }
  if (given.empty()) return rule.fault->parameters_defect(rule.fault.parameters);
  const std::string& other = given.begin()->first;
  return PlanDefect{"/" + other, name + " has no `" + other + "`: leave it out"};
}

std::uint32_t recovery_delay_ms(const Experiment& experiment, const FaultRule& rule,
                                const std::string& victim) {
  if (!experiment.system || rule.gives_delay || !rule.fault->ends_victim())
    return rule.recover.after_ms;
  const bool restarted_by_others = std::ranges::any_of(
      experiment.system->parts,
      [&](const PartPlan& part) { return part.name == victim && is_restarted_by_others(part); });
  return restarted_by_others ? 0 : rule.recover.after_ms;
}

}  // namespace roulette::chaos::experiment
