// Continuous mode: runs one experiment again and again, and links the results
// (docs/guides/long-runs.md).
//
// Invariant: each segment is a `roulette run` in a process of its own, so governance applies to it,
// and neither its memory nor its crash reaches the canary. Every segment that began gets a link.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/base/result.h"

namespace roulette::chaos::evidence::canary {

struct CanaryPlan {
  std::string folder, key, govern, metrics, webhook_file;
  std::vector<std::string> run_arguments;  // the file, and flags of `roulette run`
  std::string experiment_text, experiment_name;
  std::optional<std::uint32_t> segments;
  std::uint32_t pause_s = 5, keep = 100, max_disk_mib = 10'240;
  bool stop_on_failure = false;
};

// Returns the exit code.
[[nodiscard]] Result<int> run_canary(const CanaryPlan& plan);

}  // namespace roulette::chaos::evidence::canary
