// One experiment, from its file to a verdict that is told: what `roulette run` does with each.
#pragma once

#include <optional>
#include <string>

#include "chaos/cli/commands.h"

namespace roulette::chaos {

// What the file says, with what the flags change.
[[nodiscard]] Result<Experiment> experiment_of(const std::string& path, const RunOptions& options);

// As the table at the end names it.
struct Ran {
  std::string path;
  int code = kExitPass;
  std::optional<RunEnd> end;  // nothing: it never came to a verdict
  double took_s = 0;
};
[[nodiscard]] Ran run_to_verdict(Experiment experiment, const RunOptions& options);

}  // namespace roulette::chaos
