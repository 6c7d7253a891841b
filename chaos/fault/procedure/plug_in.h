// Procedures and upgrades of a user's system. Only chaos/registry.cpp includes this.
#pragma once

#include "chaos/experiment/registry.h"

namespace roulette::chaos::fault::procedure {

void register_procedures(experiment::Registry& registry);

}  // namespace roulette::chaos::fault::procedure
