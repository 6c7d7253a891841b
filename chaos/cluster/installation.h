// What the cluster needs of this machine, for `roulette doctor`, `setup` and `version`.
#pragma once

#include "chaos/cli/installation.h"

namespace roulette::chaos::cluster {

[[nodiscard]] cli::Installation cluster_installation();

}  // namespace roulette::chaos::cluster
