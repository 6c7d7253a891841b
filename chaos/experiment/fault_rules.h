// What holds for the load and for a rule under `faults`, whatever the system under test.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "chaos/experiment/experiment.h"

namespace roulette::chaos::experiment {

[[nodiscard]] std::optional<PlanDefect> load_defect(const WorkloadPlan& load);
// Whether it is due before the load ends. The pointer is relative to the rule.
[[nodiscard]] std::optional<PlanDefect> time_defect(const FaultRule& rule,
                                                    const WorkloadPlan& load);
// Whether its recovery and parameters fit its kind of fault. The pointer is relative to the rule.
[[nodiscard]] std::optional<PlanDefect> kind_defect(const FaultRule& rule);

// How long the run waits before it recovers `victim`. Where something else restarts a part and the
// file gives no time, the run looks for the part at once.
[[nodiscard]] std::uint32_t recovery_delay_ms(const Experiment& experiment, const FaultRule& rule,
                                              const std::string& victim);

}  // namespace roulette::chaos::experiment
