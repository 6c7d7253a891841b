// What network faults and distances cannot do to parts.
//
// Invariant: rules match addresses, so the parts of one machine are always treated alike. A file
// that would separate them is refused.
#pragma once

#include <optional>

#include "chaos/base/text/plan_defect.h"

namespace roulette::chaos::experiment {

struct FaultRule;
struct SystemPlan;

// Of a network fault. The pointer starts at the rule.
[[nodiscard]] std::optional<PlanDefect> part_network_defect(const SystemPlan& system,
                                                            const FaultRule& rule);
// The pointer starts at `system`.
[[nodiscard]] std::optional<PlanDefect> part_sites_defect(const SystemPlan& system);

}  // namespace roulette::chaos::experiment
