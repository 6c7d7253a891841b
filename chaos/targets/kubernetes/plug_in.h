// Kubernetes as a place, and its pods as a target. Only chaos/registry.cpp includes this.
#pragma once

#include "chaos/experiment/registry.h"

namespace roulette::chaos::targets::kubernetes {

void register_kubernetes(experiment::Registry& registry);

}  // namespace roulette::chaos::targets::kubernetes
