// One file as a power cut would leave it: what was written since the last sync can be taken back.
//
// Invariant: take_back() leaves a state that a disk may legally hold, the one that keeps least: of
// what no sync covered nothing stays, not even a change of size, and of what one covered
// everything. It keeps old bytes in memory, for a file that grows only its old length. Nothing here
// knows processes.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "common/base/bytes.h"
#include "common/base/result.h"
#include "common/runtime/descriptor.h"

namespace roulette::chaos::inline base::power {

// Counts the syncs and changes of one disk, so that each knows which came first.
using DiskTurn = std::uint64_t;

inline constexpr std::uint64_t kMostKeptBytes = 512ULL << 20;
inline constexpr char kTooMuchToKeep[] = "more than 512 MiB were overwritten or cut without a sync";

class UnsyncedFile {
 public:
  struct Lost {
    std::uint64_t writes = 0, bytes = 0;  // a truncation counts as a write without bytes
  };

  // A descriptor of its own, readable and writable.
  explicit UnsyncedFile(int fd) : fd_(fd) {}
  [[nodiscard]] const runtime::Descriptor& descriptor() const { return fd_; }

  // To be called before the change. `length` may say too much, never too little.
  [[nodiscard]] Status before_write(DiskTurn now, std::uint64_t offset, std::uint64_t length);
  // Counted as one write of this many bytes.
  void count(std::uint64_t bytes);
  // `length`: the new one, or more than that if the file does not get shorter.
  [[nodiscard]] Status before_resize(DiskTurn now, std::uint64_t length);

  // The program has asked for a sync, which may be held before it begins.
  void sync_is_asked() { syncing_ = true; }
  // What changes from now on is not covered by the sync that begins.
  void sync_begins() { changes_end_ = syncing_ = true; }
  // One that began at `turn` succeeded. (One that failed covered nothing.)
  void synced(DiskTurn turn);
  [[nodiscard]] bool clean() const { return changes_.empty(); }
  [[nodiscard]] bool has_unsynced_writes() const;  // and not only another length
  [[nodiscard]] std::uint64_t kept_bytes() const;

  // Nobody else may write any more.
  [[nodiscard]] Result<Lost> take_back();

 private:
  // What was changed between two syncs, and how it was before.
  struct Changes {
    DiskTurn since = 0;
    std::uint64_t length = 0;               // of the file
    std::map<std::uint64_t, Bytes> before;  // by offset; they do not overlap
    std::uint64_t kept = 0;                 // bytes in `before`
    Lost written;
    std::uint64_t cuts = 0;
    bool emptied = false;
  };
  [[nodiscard]] Result<std::uint64_t> length_now();
  [[nodiscard]] bool is_in_rewrite() const;
  [[nodiscard]] Result<Changes*> current(DiskTurn now);
  [[nodiscard]] Status keep(Changes& changes, std::uint64_t from, std::uint64_t to);

  runtime::Descriptor fd_;
  bool changes_end_ = false;
  bool syncing_ = false;  // nothing has changed since a sync was asked for that has not returned
  std::vector<Changes> changes_;  // oldest first
};

}  // namespace roulette::chaos::inline base::power
