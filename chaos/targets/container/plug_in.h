// Docker and Podman containers as a kind of target. Only chaos/registry.cpp includes this.
#pragma once

#include "chaos/experiment/registry.h"

namespace roulette::chaos::targets::container {

void register_container(experiment::Registry& registry);

}  // namespace roulette::chaos::targets::container
