// Which systems `explore` can copy, and what each copy gets.
//
// Invariant: the user's files are only read.
#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>

#include "chaos/engine/strategy/copy_runner.h"
#include "chaos/experiment/explore_scope.h"
#include "chaos/explore/strategy/explore_strategy.h"

namespace roulette::chaos::explore {

// Usage or Preflight, with the reason as a clause, if this system cannot be copied here. Starts no
// part and changes nothing.
[[nodiscard]] Status check_copies(const experiment::Experiment& explored,
                                  const experiment::ExploreScope& scope);

// After check_copies(). `folder` is the exploration's. It fails, likewise with a clause, if that
// folder cannot hold copies. Without `options.copies`, only the machine limits their number.
[[nodiscard]] Result<std::unique_ptr<engine::CopyRunner>> open_copies(
    const experiment::Experiment& explored, const ExploreOptions& options,
    const std::filesystem::path& folder, std::uint32_t first_number);

}  // namespace roulette::chaos::explore
