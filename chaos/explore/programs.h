// A digest of the programs that the parts run, so that an exploration is not continued on other
// code than it began with.
//
// It covers the executables and scripts that a part's command line names, and the sources beside a
// script. It cannot see into a container or a systemd unit, or find libraries in other folders.
#pragma once

#include <string>

#include "chaos/experiment/system_plan.h"

namespace roulette::chaos::explore {

// In hex.
[[nodiscard]] std::string programs_digest(const experiment::SystemPlan& system);

}  // namespace roulette::chaos::explore
