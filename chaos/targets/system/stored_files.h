// The files that a part has synced or renamed, and which of them have lost content since its last
// start. Two recoveries can make the same system calls, although only one of them rewrites a file.
//
// Invariant: of a file's content only a hash is kept, and only in memory. Appending is no change.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

namespace roulette::chaos::targets {

inline constexpr std::size_t kMostStoredKinds = 128;
inline constexpr std::size_t kMostFilesOfKind = 4;   // the last that were used
inline constexpr std::size_t kComparedBytes = 4096;  // at each end of the earlier content

struct ChangedFiles {
  std::vector<std::string> removed = {}, emptied = {}, shortened = {}, overwritten = {};

  bool operator==(const ChangedFiles&) const = default;
};

class StoredFiles {
 public:
  // From the next start on. Files whose names differ only in an id have the same `kind`.
  void follow(const std::string& kind, const std::string& path);
  // While the part has no process.
  void note_start();
  // Returns each further shortening of a file, and its other changes once for each start.
  [[nodiscard]] ChangedFiles take_changes();

 private:
  struct FileAtStart {
    std::string path;
    std::uint64_t bytes = 0;
    std::size_t hash = 0;
    bool was_removed = false, was_emptied = false, was_overwritten = false;
  };

  std::map<std::string, std::deque<std::string>> paths_;  // by kind
  std::vector<FileAtStart> at_start_;                     // those that had content
};

}  // namespace roulette::chaos::targets
