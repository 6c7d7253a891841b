// Other hosts as a place for parts. Only chaos/registry.cpp includes this.
#pragma once

#include "chaos/experiment/registry.h"

namespace roulette::chaos::targets::host {

void register_hosts(experiment::Registry& registry);

}  // namespace roulette::chaos::targets::host
