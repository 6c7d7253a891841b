// `roulette run`: one experiment after the other, each to a verdict.
#pragma once

#include "chaos/engine/strategy/one_run.h"

namespace roulette::chaos::engine {

[[nodiscard]] Result<int> run_command(const RunOptions& options);

}  // namespace roulette::chaos::engine
