// The names in a folder tree as a power cut would leave them.
//
// Invariant: take_back() gives every folder the entries that it had when its last successful sync
// began. Creating, renaming, linking and deleting are durable only then (fsync(2)), whatever a
// particular file system does beyond that. The files' contents are unsynced_file.h's job.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include <sys/types.h>

#include "chaos/fault/power/unsynced_file.h"
#include "common/base/result.h"

namespace roulette::chaos::power {

using runtime::Descriptor;

// Unique only while the file has a name or is open: an inode's number is reused afterwards.
using FileId = std::pair<dev_t, ino_t>;

class DurableNames {
 public:
  struct Entry {
    Descriptor file;  // keeps the content of a file that is deleted or replaced
    FileId id;
    mode_t mode = 0;
  };
  struct Listing {
    Descriptor folder;
    DiskTurn turn = 0;
    std::map<std::string, Entry> entries;
  };
  using Listings = std::map<FileId, Listing>;
  // Whether a power loss affects this path.
  using Affected = std::function<bool(const std::string& path)>;

  explicit DurableNames(Affected affected) : affected_(std::move(affected)) {}

  // The entries that a sync of `folder` covers if it begins now; `recursive` for sync and syncfs.
  [[nodiscard]] Result<Listings> list(const std::filesystem::path& folder, bool recursive,
                                      DiskTurn now) const;
  // That sync succeeded.
  void synced(Listings listings);
  void forget() { durable_.clear(); }
  // Returns how many names changed. No process may use the tree meanwhile.
  [[nodiscard]] Result<std::uint64_t> take_back(const std::filesystem::path& root) const;

 private:
  [[nodiscard]] Status list_into(Listings& out, const std::filesystem::path& folder, bool recursive,
                                 DiskTurn now) const;
  [[nodiscard]] Result<std::uint64_t> restore(const std::filesystem::path& folder, FileId id,
                                              unsigned depth) const;

  Affected affected_;
  Listings durable_;
};

}  // namespace roulette::chaos::power
