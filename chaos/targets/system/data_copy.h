// Wipes a data directory, or rolls it back to a copy.
//
// Invariants: no symbolic link is followed, and the directory itself stays. The copy is kept in
// memory only, because it may hold key shares. Whether the directory may be changed is decided in
// data_directory.h.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include <sys/stat.h>

#include "common/base/bytes.h"
#include "common/base/result.h"

namespace roulette::chaos::targets {

inline constexpr std::uint64_t kMaxDataCopyBytes = 512ULL << 20;

struct DataExtent {
  std::uint64_t files = 0, bytes = 0;  // folders and links count as files
};

// An empty copy stands for a wiped directory. Each function calls `meanwhile` often.
class DataCopy {
 public:
  using Meanwhile = std::function<void()>;
  // No process may change the directory meanwhile.
  [[nodiscard]] static Result<DataCopy> of(const std::filesystem::path& dir,
                                           const Meanwhile& meanwhile);

  [[nodiscard]] DataExtent extent() const;
  // The files that were added, removed or given other content since. Times and modes do not count.
  [[nodiscard]] Result<DataExtent> changes_in(const std::filesystem::path& dir,
                                              const Meanwhile& meanwhile) const;
  // Replaces everything in the directory.
  [[nodiscard]] Status put_into(const std::filesystem::path& dir, const Meanwhile& meanwhile) const;

 private:
  struct Entry {
    struct stat facts {};
    Bytes content;  // of a link, its target
  };
  std::map<std::filesystem::path, Entry> entries_;  // relative paths; a folder precedes its files
  std::optional<struct stat> folder_;  // of the directory itself, in case the part removes it
};

}  // namespace roulette::chaos::targets
