// The files of the copies of a local system. A copy is a view of the machine's files
// (private_view.h), and its folder has what it has changed.
//
// Invariant: the originals are only read.
#pragma once

#include <cstdint>
#include <filesystem>
#include <vector>

#include "chaos/base/process/private_view.h"
#include "common/base/result.h"

namespace roulette::chaos::engine {

inline constexpr std::uint64_t kMostCopiedFiles = 200'000, kMostCopiedGiB = 4;  // for each copy

// All paths here are absolute, and have no symbolic link.
// Makes the folder `home` for a copy without changes, and returns its view. That has a layer for
// each outermost folder that this user can write, as far as a short search finds them. The search
// always reaches the working folder, the home folder, the temporary folders and `data`.
[[nodiscard]] Result<PrivateView> make_view(const std::filesystem::path& home,
                                            const std::vector<std::filesystem::path>& data,
                                            const std::vector<std::filesystem::path>& shared);
// Before each mount of a view.
[[nodiscard]] Status renew_scratch(const PrivateView& view);
// In a view: replaces all that the folder holds by a copy. An overlay copies a file when it is
// first opened for writing, which would stall a part, and may give it another inode, by which a
// power loss knows it. It also lets only root rename a folder of the original.
[[nodiscard]] Status detach_from_original(const std::filesystem::path& folder);

// As `cp -a`, but hard links become separate files. `to` must not exist.
[[nodiscard]] Status copy_tree(const std::filesystem::path& from, const std::filesystem::path& to);
// As `rm -rf`, and also through folders that their owner may not write or read.
[[nodiscard]] Status remove_tree(const std::filesystem::path& path);

}  // namespace roulette::chaos::engine
