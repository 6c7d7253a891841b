// The built-in cluster: what a file without `system` tests. Only chaos/registry.cpp includes this.
#pragma once

#include "chaos/experiment/registry.h"

namespace roulette::chaos::cluster {

void register_cluster(experiment::Registry& registry);

}  // namespace roulette::chaos::cluster
