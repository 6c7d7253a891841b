// Where this program finds what belongs to it: the folder of its executables, what is shipped
// beside them, and the programs of others that were fetched for it.
//
// Invariant: a path is returned only if it exists, and is derived from the executable's location:
// an installation may be moved as a whole, and a build folder of the checkout needs none.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "common/base/result.h"

namespace roulette::chaos::inline base {

// Of the running executable, links resolved.
[[nodiscard]] std::filesystem::path own_folder();

enum class Shipped : std::uint8_t { ReportPage, LivePage, Experiments, FetchDeps };
// Installed below share/roulette, or in the checkout that this program was built in.
[[nodiscard]] std::optional<std::filesystem::path> shipped(Shipped what);

// Where `roulette setup` unpacks etcd and bitcoind: the machine's state folder for root, the user's
// data folder for others. Nothing for a user without a home.
[[nodiscard]] std::optional<std::filesystem::path> fetched_folder();
// Folders with a manifest.json of tools/fetch-deps, nearest first: the checkout's, the user's, the
// machine's. An installed program looks for no checkout: to be called in somebody's folder is no
// reason to run what lies there.
[[nodiscard]] std::vector<std::filesystem::path> deps_folders();

// A folder that only this user can use, below XDG_RUNTIME_DIR or /tmp; made where there is none.
// Anybody else who could write there could control our taps.
[[nodiscard]] Result<std::string> private_folder(const std::string& name);

}  // namespace roulette::chaos::inline base
