// The targets of an import with `--context`: pods of a Kubernetes cluster
// (docs/guides/importing.md).
//
// Invariant: a fault hits no more pods than in the original. The cluster is never contacted, so a
// number of pods that the file does not give comes from `--replicas`, and the run checks it.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "chaos/cli/import/foreign_plan.h"

namespace roulette::chaos::cli {

inline constexpr std::uint32_t kMostForeignPods = 100;  // as the schema has it

using PodLabels = std::vector<std::pair<std::string, std::string>>;

[[nodiscard]] std::string without_margins(const std::string& text);

// Each of these gives a Usage error with the remedy.
// `given` is the namespace that the file names; empty: that of `--namespace`.
[[nodiscard]] Result<std::string> pod_namespace(const std::string& given,
                                                const ImportCluster& cluster);
// The named pods; if there is none, one selector of the labels.
[[nodiscard]] Result<std::vector<std::string>> pod_targets(const std::vector<std::string>& pods,
                                                           const PodLabels& labels);
// Of a selector that has only terms "key=value" and "key==value".
[[nodiscard]] Result<PodLabels> equality_labels(const std::string& selector);
// Sets the victims of `kill` to this share of the pods that its selector matches.
[[nodiscard]] Status hit_share(std::uint32_t percent, const ImportCluster& cluster,
                               ForeignKill& kill);

// The keys of `pods` for a name that pod_targets() gave, or for a workload: "selector: app=payout".
[[nodiscard]] std::string pods_key(const std::string& name);
[[nodiscard]] bool is_named_pod(const std::string& name);

// How a deletion differs from the original one, for a remark.
inline constexpr char kOwnGracePeriod[] =
    "the pod is deleted with its own grace period; for a crash, write `signal: SIGKILL`";

// The `action` of a NetworkChaos and its settings, without the pods.
void read_network_action(ForeignFields& fields, const std::string& spec, ForeignKill& kill);

}  // namespace roulette::chaos::cli
