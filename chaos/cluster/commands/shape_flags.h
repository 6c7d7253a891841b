// The flags for a cluster's scheme and size, which `up` and `deploy` share.
#pragma once

#include <cstdint>
#include <optional>

#include "chaos/cli/command.h"
#include "chaos/cluster/plan/cluster_plan.h"

namespace roulette::chaos::cluster {

void add_cluster_shape(cli::Command& c, ClusterPlan& plan, std::optional<std::uint16_t>& signers,
                       std::optional<std::uint16_t>& threshold);

}  // namespace roulette::chaos::cluster
