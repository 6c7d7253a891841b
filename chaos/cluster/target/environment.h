// environment.json: what the run ran on: versions, checksums of every program, kernel, cores, the
// disk's commit time.
#pragma once

#include <optional>
#include <string>

#include "chaos/cluster/target/cluster.h"
#include "chaos/engine/folder/run_folder.h"

namespace roulette::chaos::cluster {

[[nodiscard]] std::string describe_environment(const Binaries& binaries, const std::string& folder,
                                               const std::string& scheme);
// `{kernel, machine, cores, fdatasync_p50_us}`: what figures of this machine stand beside.
[[nodiscard]] std::string machine_json(const std::string& folder);
// Median of 50 small overwrite + fdatasync in `folder`, microseconds; nothing when the folder
// cannot be written.
[[nodiscard]] std::optional<std::int64_t> fdatasync_p50_us(const std::string& folder);
// First line of `argv --version`; empty when it cannot be run.
[[nodiscard]] std::string version_line(std::vector<std::string> argv);
// Preflight where the bitcoind that find_bitcoind() finds is too old.
[[nodiscard]] Status check_node_version(const std::string& configured);

}  // namespace roulette::chaos::cluster
