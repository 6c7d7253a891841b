// A signer that is not ours in a cluster of ours (docs/cluster/protocol.md, "In an experiment"):
// what it is handed, and how it is called.
//
// Invariant: its share stands in secrets/, mode 0600; its command line is the user's own text and
// is the shell's to read, what we add to it is not.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "chaos/cluster/plan/cluster_plan.h"
#include "chaos/cluster/target/cluster.h"
#include "common/base/ids.h"
#include "common/base/result.h"
#include "common/base/secret.h"
#include "common/json/json.h"

namespace roulette::chaos::cluster {

// The last signer is, where there is one.
[[nodiscard]] bool is_guest(const Binaries& binaries, const ClusterPlan& plan,
                            const ProcessName& name);
// Usage: a cluster of this plan has no place for one.
[[nodiscard]] Status check_guest(const ClusterPlan& plan);

[[nodiscard]] std::filesystem::path guest_share_file(const std::filesystem::path& secrets,
                                                     const ProcessName& name);
// 64 hex digits and a line feed.
[[nodiscard]] Status write_guest_share(const std::filesystem::path& secrets,
                                       const ProcessName& name, const Secret<32>& share);

// Adds to a signer's settings what a configuration for somebody else's has besides.
void make_guest_config(json& settings, const std::filesystem::path& secrets,
                       const ProcessName& name);

// `COMMAND [word] --config FILE`.
[[nodiscard]] std::vector<std::string> guest_command(const std::string& command,
                                                     const std::string& word,
                                                     const std::filesystem::path& config);
// PATH as the user has it, for what the command names: "PATH=...".
[[nodiscard]] std::string guest_path();

}  // namespace roulette::chaos::cluster
