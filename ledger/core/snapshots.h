// What a replica remembers of the snapshot that it writes or loads: the part of Machine that
// snapshots.cpp works on.
//
// Invariant: the store has one order at a time, and what it says to any other one is dropped.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/base/bytes.h"
#include "common/base/time.h"
#include "ledger/core/snapshot.h"

namespace roulette::ledger {

struct Snapshots {
  // Packing --encoded--> Chunks --all stored--> Confirming --a majority reported its digest-->
  // Manifest --stored--> Rereading --it opens--> Older --one below it opens--> Trimming --> done
  struct SnapshotJob {
    enum class Phase : std::uint8_t {
      Packing,
      Chunks,
      Confirming,
      Manifest,
      Rereading,
      Older,
      Trimming
    } phase = Phase::Packing;
    std::uint64_t index = 0;
    Hash32 digest{};
    std::optional<StateCopy> state;  // Packing
    std::shared_ptr<const PackedSnapshot> packed;
    std::size_t stored = 0;   // chunks
    std::uint64_t older = 0;  // Older: looked for up to here; Trimming: up to here
    std::size_t failures = 0;
    std::size_t judged = 0;  // Older: those that did not do
    std::uint64_t read = 0;  // Rereading, Older: what is looked at, and its manifest's SHA-256
    Hash32 read_manifest{};
  };
  // Nothing is served and no entry applied meanwhile.
  struct Loading {
    std::uint64_t first = 0;           // the oldest entry that the log still holds
    std::vector<std::string> refused;  // snapshots that were looked at, and why not
    std::optional<Instant> again_at;   // none was fit
    bool for_tables = false;           // one that the tables go on from is looked for, at first
    std::size_t judged = 0;            // since the last rest
    std::uint64_t goes_on = 0;         // behind a rest: up to here; 0: it begins anew

    [[nodiscard]] bool has_refused_all() const { return again_at && !refused.empty(); }
  };
  // What the store, or another thread, was asked for last. An answer to anything else is dropped:
  // the machine waits on.
  struct SnapshotOrder {
    std::uint64_t number = 0;
    enum class Kind : std::uint8_t { Write, Read, Compute, Page } kind = Kind::Write;
    std::uint64_t at_most = 0;  // Read: no snapshot above is an answer
  };
  struct Loaded {
    std::uint64_t index = 0;
    Hash32 digest{};
  };

  std::optional<SnapshotJob> job;
  std::optional<SnapshotJob> next_job;  // the newest that waits for the end of `job`
  std::optional<Loading> loading;
  std::optional<Loaded> unconfirmed;  // loaded, and no majority of the log speaks for it yet
  std::map<std::uint64_t, Hash32> confirmed;  // snapshot indices whose digest a majority reported
  std::optional<SnapshotOrder> order;         // the one that is waited for
  std::uint64_t next_order = 1;
  std::optional<Instant> snapshot_not_before;
  bool restored_tables = false;  // a snapshot that this incarnation loaded went into them
  std::uint64_t log_first = 1;   // the oldest entry, as far as this replica knows
  std::uint64_t newest_snapshot = 0;
  // SHA-256 of the manifests of the last two that this incarnation stored and opened; else zero.
  Hash32 newest_manifest{};
  Hash32 older_manifest{};
  std::uint64_t snapshot_bytes = 0;  // of the last one that was made or loaded
  std::uint64_t trimmed_to = 0;
  std::uint64_t snapshots_given_up = 0;
};

}  // namespace roulette::ledger
