// `roulette explore`: observes a user's system, plans cells from what it saw, and tries them on
// many copies at once until one does harm, all have held, or the time is used up.
//
// Invariant: explore.json is written before and after every run, so whatever ends the command, a
// later call knows what was decided.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "chaos/engine/strategy/one_run.h"

namespace roulette::chaos::explore {

inline constexpr double kDefaultExploreMinutes = 30, kMostExploreMinutes = 1440;
inline constexpr std::uint64_t kMostExploreSeed = (std::uint64_t{1} << 53) - 1;  // as in a file

struct ExploreOptions : engine::RunOptions {
  std::string path;
  std::string out_dir;  // empty: a folder under `runs_dir`
  std::string junit;    // a second place for junit.xml
  std::optional<double> minutes;
  std::optional<std::uint32_t> copies;  // at most, at once; 0: none; nothing: as many as fit
  bool keep_going = false;              // after a finding
  bool fresh = false;                   // do not continue an earlier exploration
  bool observe = false;                 // stop after the plan
};

[[nodiscard]] Result<int> explore_command(const ExploreOptions& options);

}  // namespace roulette::chaos::explore
