// environment.json: what the run ran on: versions, checksums of every program, kernel, cores, the
// disk's commit time.
#pragma once

#include <string>

#include "chaos/cluster/target/cluster.h"
#include "chaos/engine/folder/run_folder.h"

namespace roulette::chaos::cluster {

[[nodiscard]] std::string describe_environment(const Binaries& binaries, const std::string& folder,
                                               const std::string& scheme);
// `{kernel, machine, cores, fdatasync_p50_us}`: what figures of this machine stand beside.
[[nodiscard]] std::string machine_json(const std::string& folder);

}  // namespace roulette::chaos::cluster
