// The names in a folder tree as a power cut would leave them.
//
// Invariant: take_back() gives every folder the entries that it had when its last successful sync
// began. Creating, renaming, linking and deleting are durable only then (fsync(2)). Journaling file
// systems keep more, which list_as_journaled() adds. The files' contents are unsynced_file.h's job.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include <sys/types.h>

#include "chaos/base/power/unsynced_file.h"
#include "common/base/result.h"

namespace roulette::chaos::inline base::power {

using runtime::Descriptor;

// Unique only while the file has a name or is open: an inode's number is reused afterwards.
using FileId = std::pair<dev_t, ino_t>;

class DurableNames {
 public:
  struct Entry {
    std::shared_ptr<Descriptor> file;  // keeps the content of a file that is deleted or replaced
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

  // `stays_deleted`: paths whose deletion is durable at once.
  DurableNames(Affected affected, Affected stays_deleted)
      : affected_(std::move(affected)), stays_deleted_(std::move(stays_deleted)) {}

  // The entries that a sync of `folder` covers if it begins now; `recursive` for sync and syncfs.
  [[nodiscard]] Result<Listings> list(const std::filesystem::path& folder, bool recursive,
                                      DiskTurn now) const;
  // What a sync of the file or folder `synced` below `root` covers on ext4, XFS and btrfs: also the
  // new names that lead to it, and both ends of a rename between folders.
  [[nodiscard]] Result<Listings> list_as_journaled(const std::filesystem::path& root,
                                                   const std::filesystem::path& synced,
                                                   DiskTurn now) const;
  // A name is about to move from one of these folders to the other.
  void tie(Descriptor one, Descriptor other);
  // That sync succeeded.
  void synced(Listings listings);
  void forget() {
    durable_.clear();
    tied_.clear();
  }
  // Returns how many names changed. No process may use the tree meanwhile.
  [[nodiscard]] Result<std::uint64_t> take_back(const std::filesystem::path& root) const;

 private:
  [[nodiscard]] bool is_durable(const std::filesystem::path& path) const;
  [[nodiscard]] Status list_into(Listings& out, const std::filesystem::path& folder, bool recursive,
                                 DiskTurn now) const;
  [[nodiscard]] Result<std::uint64_t> restore(const std::filesystem::path& folder, FileId id,
                                              unsigned depth) const;

  Affected affected_, stays_deleted_;
  Listings durable_;
  std::map<FileId, std::map<FileId, std::shared_ptr<Descriptor>>> tied_;
};

}  // namespace roulette::chaos::inline base::power
