// The strength of all runs of an exploration, as one sentence in a file of its folder.
//
// Invariant: it is only displayed. No bundle has it, because `verify` derives it from the runs.
#pragma once

#include <cstddef>
#include <filesystem>
#include <fstream>
#include <string>
#include <system_error>

namespace roulette::chaos::explore {

inline constexpr char kStrengthFile[] = "strength.txt";
inline constexpr std::size_t kMostStrengthBytes = std::size_t{64} << 10;

// Empty if the folder has none. A link is not followed, because the live page shows the text.
[[nodiscard]] inline std::string stored_strength(const std::filesystem::path& folder) {
  const std::filesystem::path file = folder / kStrengthFile;
  std::error_code error;
  std::string out;
  if (std::filesystem::is_regular_file(std::filesystem::symlink_status(file, error)) &&
      std::filesystem::file_size(file, error) <= kMostStrengthBytes)
    std::getline(std::ifstream(file), out);
  return out;
}

}  // namespace roulette::chaos::explore
