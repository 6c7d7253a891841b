// `roulette compare`: the variants of an experiment in turns.
#pragma once

#include <string>
#include <vector>

#include "chaos/engine/comparison/benchmark.h"
#include "chaos/engine/strategy/one_run.h"

namespace roulette::chaos::engine {

struct CompareOptions : RunOptions {
  std::vector<std::string> schemes;  // or variants of the file; empty: all
  std::string out_dir;               // empty: a new folder in runs_dir
  bool csv = false;
  bool benchmark = false;  // see benchmark.h
  std::uint32_t restart_ms = kDefaultRestartMs;
};
[[nodiscard]] Result<int> compare_command(const CompareOptions& options);

}  // namespace roulette::chaos::engine
