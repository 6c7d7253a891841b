// `roulette run`: one experiment after the other, each to a verdict.
#pragma once

#include "chaos/strategy/one_run.h"

namespace roulette::chaos {

[[nodiscard]] Result<int> run_command(const RunOptions& options);

}  // namespace roulette::chaos
