// The folder of an exploration: found again by a later call, or made new.
//
// Invariants: only one process works in it. An exploration is continued only on the same file,
// seed, programs and rules, and never once it is complete, so an old result is not reported as a
// new one. Nothing is overwritten or deleted to make room.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>

#include "chaos/explore/record/exploration.h"
#include "chaos/explore/strategy/explore_strategy.h"
#include "common/runtime/folder_lock.h"

namespace roulette::chaos::explore {

struct ExploreFolder {
  std::filesystem::path path;  // absolute
  runtime::FolderLock lock;
  Exploration exploration;

  // Writes explore.json and its views.
  [[nodiscard]] Status save() const;
};

// Says on stderr whether it continues an exploration, and why not.
[[nodiscard]] Result<ExploreFolder> open_explore_folder(const experiment::Experiment& explored,
                                                        const ExploreOptions& options);

// By a later call with these options, but without --fresh and --observe.
[[nodiscard]] bool can_be_continued(const Exploration& exploration, ExploreOptions options);

}  // namespace roulette::chaos::explore
