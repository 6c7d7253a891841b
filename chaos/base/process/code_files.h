// The code that an interpreter loads from a class path, a module or a package's folder.
//
// Invariant: only files that are code by their name count, because a service's data lies beside
// them and changes in every run. Nothing is executed. Installed libraries are not followed.
#pragma once

#include <cstddef>
#include <filesystem>
#include <functional>
#include <set>
#include <string>
#include <vector>

namespace roulette::chaos::inline base {

inline constexpr std::size_t kMostCodeFiles = 20'000;
inline constexpr std::size_t kMostCodeFolders = 5'000;
inline constexpr std::size_t kMostFolderEntries = 20'000;  // that are looked at in one folder

// Where a command runs.
struct CommandPlace {
  std::filesystem::path folder;                             // its working directory, below `root`
  std::function<std::string(const std::string&)> variable;  // of its environment; empty: not set
  std::string root = {};                                    // "/proc/7/root"; empty: our own
  [[nodiscard]] std::filesystem::path path_of(const std::string& word) const;
};

// A script, a source, a compiled class or library, or the manifest of a package.
[[nodiscard]] bool is_code_file(const std::filesystem::path& path);
// The existing files and folders that `-cp a.jar:lib/*`, `-m payout`, `payout.api:app` or `node .`
// stand for.
[[nodiscard]] std::vector<std::filesystem::path> loaded_paths(const std::vector<std::string>& words,
                                                              const CommandPlace& place);
// Adds `path` if it is code, or the code below it, nearest first. Hidden folders, installed
// packages and the folders of runs are left out. False if a limit above ended the search.
bool add_code_files(const std::filesystem::path& path, std::set<std::filesystem::path>& files);

}  // namespace roulette::chaos::inline base
