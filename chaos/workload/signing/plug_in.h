// The workload of signatures by a user's own signer. Only chaos/registry.cpp includes this.
#pragma once

#include "chaos/experiment/registry.h"

namespace roulette::chaos::workload::signing {

void register_signing(experiment::Registry& registry);

}  // namespace roulette::chaos::workload::signing
