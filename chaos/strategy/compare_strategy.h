// `roulette compare`: the variants of an experiment in turns.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "chaos/target/cluster/cluster.h"

namespace roulette::chaos {

struct CompareOptions {
  std::string path;
  std::uint32_t repeat = 1;
  std::vector<std::string> schemes;  // or variants of the file; empty: all
  std::string runs_dir = "runs";
  std::string out_dir;  // empty: a new folder in runs_dir
  std::optional<std::uint64_t> seed;
  std::optional<std::uint32_t> duration_s;
  bool keep = false;
  bool json = false;
  bool csv = false;
  bool dry_run = false;  // prints the variants and their schedules, starts nothing
  BinaryOptions binaries;
};
[[nodiscard]] int compare_command(const CompareOptions& options);

}  // namespace roulette::chaos
