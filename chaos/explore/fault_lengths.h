// How long a victim stays away. Each length follows from the judge's own limits.
//
// Invariant: a correct system passes a fault of that length, and the run can decide it.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "chaos/explore/workload_cells.h"

namespace roulette::chaos::explore {

inline constexpr std::uint32_t kQuickRestartMs = 100;

// Of a kill that may hit any of these parts. A spare member stays away until a failover is overdue.
[[nodiscard]] std::uint32_t down_ms(const PlanContext& context,
                                    const std::vector<std::string>& parts);
// Beyond the file's timers, as far as the system can do without these parts for so long.
[[nodiscard]] std::uint32_t absence_ms(const PlanContext& context,
                                       const std::vector<std::string>& parts);
// Of a pause of a step's sender. Up to the effect it is an absence, if the work can be taken over:
// an expired lock does harm only then.
[[nodiscard]] std::uint32_t pause_ms(const PlanContext& context, const FaultPlace& place);
// Whether another instance or part may do what the step's sender does.
[[nodiscard]] bool may_have_standby(const PlanContext& context, const Step& step);

}  // namespace roulette::chaos::explore
