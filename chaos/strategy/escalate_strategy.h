// `roulette escalate`: the hardest disturbance at which the objectives still held.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "chaos/escalation/objectives.h"
#include "chaos/target/cluster/cluster.h"

namespace roulette::chaos {

struct EscalateOptions {
  std::string path;
  escalation::Objectives objectives;
  std::optional<double> availability_percent;  // instead of that of the objectives
  std::string from;   // a level of the ladder: SIGTERM, SIGKILL, loss; empty: the first
  std::string below;  // a bundle that opens it
  std::string key;    // whose bundles open the next ones; empty: the configuration folder's
  std::string runs_dir = "runs";
  std::optional<std::uint64_t> seed;
  bool json = false;
  bool dry_run = false;  // prints the steps, starts nothing
  BinaryOptions binaries;
};
// 0: a breaking point, confirmed; 1: money moved wrongly, or nothing held; 2: no result.
[[nodiscard]] int escalate_command(const EscalateOptions& options);

}  // namespace roulette::chaos
