// `roulette escalate`: the hardest disturbance at which the objectives still held.
#pragma once

#include <optional>
#include <string>

#include "chaos/engine/escalation/objectives.h"
#include "chaos/engine/strategy/one_run.h"

namespace roulette::chaos::engine {

// `key` signs the audit log, and the bundles that open the next levels.
struct EscalateOptions : RunOptions {
  std::string path;
  escalation::Objectives objectives;
  std::optional<double> availability_percent;  // instead of that of the objectives
  std::string from;   // a level of the ladder: SIGTERM, SIGKILL, loss; empty: the first
  std::string below;  // a bundle that opens it
};
// 0: a breaking point, confirmed; 1: money moved wrongly, or nothing held; 2: no result.
[[nodiscard]] Result<int> escalate_command(const EscalateOptions& options);

}  // namespace roulette::chaos::engine
