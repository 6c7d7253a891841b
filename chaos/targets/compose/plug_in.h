// Compose projects as a kind of stack, place and target. Only chaos/registry.cpp includes this.
#pragma once

#include "chaos/experiment/registry.h"

namespace roulette::chaos::targets::compose {

void register_compose(experiment::Registry& registry);

}  // namespace roulette::chaos::targets::compose
