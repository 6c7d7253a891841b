// Which systems `explore --copies` can copy, and what each copy gets.
//
// Invariant: the only change to the user's files is that a missing folder of `explore.copy` is
// created.
#pragma once

#include <filesystem>
#include <memory>
#include <vector>

#include "chaos/engine/strategy/copy_runner.h"
#include "chaos/experiment/explore_scope.h"
#include "chaos/explore/strategy/explore_folder.h"

namespace roulette::chaos::explore {

// The folders that the system writes. Usage, with the name of the part, address or folder, if the
// system cannot be copied.
[[nodiscard]] Result<std::vector<std::filesystem::path>> folders_to_copy(
    const experiment::Experiment& explored, const experiment::ExploreScope& scope,
    bool makes_missing = true);

// The checks of prepare_copies(), without making a folder or a copy.
[[nodiscard]] Status check_copies(const experiment::Experiment& explored,
                                  const experiment::ExploreScope& scope, std::uint32_t count);

// Those folders, once the system is found fit for copies. A stack makes `count` of itself instead.
[[nodiscard]] Result<std::vector<std::filesystem::path>> prepare_copies(
    const experiment::Experiment& explored, const experiment::ExploreScope& scope,
    std::uint32_t count);

// Null without `options.copies`. `written`: from prepare_copies().
[[nodiscard]] Result<std::unique_ptr<engine::CopyRunner>> open_copies(
    const experiment::Experiment& explored, const ExploreOptions& options,
    const ExploreFolder& folder, std::vector<std::filesystem::path> written);

// Removes their data if no later call can need it. Otherwise it says where that is.
void leave_copies(const ExploreOptions& options, const ExploreFolder& folder);

}  // namespace roulette::chaos::explore
