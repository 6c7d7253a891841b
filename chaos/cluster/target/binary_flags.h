// The flags that choose the cluster's programs: --bitcoind, --pkcs11, --etcd and --signer.
#pragma once

#include "chaos/cluster/target/cluster.h"
#include "chaos/engine/subject_flags.h"
#include "chaos/experiment/registry.h"

namespace roulette::chaos::cluster {

void register_binary_flags(experiment::Registry& registry);
[[nodiscard]] BinaryOptions binary_options(const engine::FlagValues& flags);

}  // namespace roulette::chaos::cluster
