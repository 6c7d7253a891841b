// Which part a URL leads to, as far as the file shows it.
#pragma once

#include <string>

#include "chaos/experiment/client_plan.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/explore/workload_cells.h"

namespace roulette::chaos::explore {

// Whether the URL leads to the part's `ready` address, directly or through taps.
[[nodiscard]] bool leads_to(const experiment::SystemPlan& system, const std::string& url,
                            const experiment::PartPlan& part);
// Sets `part_of_all_requests`.
void note_called_part(const experiment::SystemPlan& system, const experiment::ClientPlan& client,
                      WorkloadCells& out);

}  // namespace roulette::chaos::explore
