// The files that a part had synced or renamed before its last start, or that a rename replaces
// first, and which of them lose content. Two recoveries can make the same system calls, although
// only one rewrites a file.
//
// Invariant: of a file's content only a hash is kept, and only in memory. Appending is no change.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "chaos/record/content_loss.h"

namespace roulette::chaos::targets {

inline constexpr std::size_t kMostStoredFiles = 512;
inline constexpr std::size_t kComparedBytes = 4096;  // at each end of the earlier content

struct ChangedFiles {
  std::vector<std::string> removed = {}, emptied = {}, shortened = {}, overwritten = {};
  std::string leaves_subject = {};  // see record::PartLine
  bool files_left_out = false;      // beyond kMostStoredFiles, or on a mount of the part's own

  bool operator==(const ChangedFiles&) const = default;
};

class StoredFiles {
 public:
  // From the next start on. Files whose names differ only in an id have the same `kind`.
  void follow(const std::string& kind, const std::string& path);
  // Before follow(), for the target of a rename. If the run has not met that file yet, an earlier
  // run may have stored it, so it is compared from now on.
  void compare_if_unknown(const std::string& kind, const std::string& path);
  // Notes if the part, whose root is `root`, has this file in a different folder than the tool
  // sees.
  void check_visible(const std::string& root, const std::string& path);
  // While the part has no process.
  void note_start();
  // Since the last call or start. Pass both names if the part is about to rename a file.
  // With `only_peeks`, a change that lasts is reported again by the next call without it.
  [[nodiscard]] ChangedFiles take_changes(const std::string& from = "", const std::string& to = "",
                                          bool only_peeks = false);

 private:
  struct Content {
    std::optional<std::uint64_t> bytes;  // nothing if the file is missing
    std::size_t hash = 0;
  };
  struct File {
    Content at_start, last;
    std::size_t old_part_hash = 0;  // of as many bytes as it had at the start, when last read

    // Reads it again at this path.
    [[nodiscard]] std::optional<record::ContentLoss> update(const std::string& path);
  };

  struct Versions {
    File taken, peeked;  // before the first loss that was only peeked at, and at the last call
    bool has_untaken_loss = false, was_missing = false;

    [[nodiscard]] std::optional<record::ContentLoss> update(const std::string& path,
                                                            bool only_peeks);
  };

  void compare(const std::string& path);
  void keep_within_limit();

  std::map<std::string, std::deque<std::string>> paths_;  // by kind, the last used at the end
  std::size_t count_ = 0;                                 // of `paths_`
  bool has_left_out_ = false;
  std::map<std::string, Versions> compared_;  // by path: those that had content to lose
};

}  // namespace roulette::chaos::targets
