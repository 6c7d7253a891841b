// Limits and timeouts of a ledger replica.
#pragma once

#include <cstddef>
#include <cstdint>

#include "common/base/time.h"

namespace roulette::limits {

inline constexpr std::size_t kMaxQueuedReads = 8192;
inline constexpr Duration kForwardPatience = milliseconds(100);  // then anyone proposes
inline constexpr Duration kMaxReplicaLag = seconds(1);
inline constexpr std::uint64_t kCheckpointInterval = 64;       // log indices
inline constexpr Duration kBarrierPeriod = milliseconds(500);  // an idle replica measures its lag
inline constexpr Duration kBarrierRetry = milliseconds(20);    // after a barrier that failed
inline constexpr std::size_t kCheckpointsKept = 64;            // digests remembered for comparison
inline constexpr std::size_t kMaxLedgerPeers = 256;            // open connections
// Log indices. Between two and three intervals of entries and two snapshots stand in the store: at
// 2 KiB an entry 6 MiB, within etcd's default quota of 2 GiB also where every tenth is a full one.
inline constexpr std::uint64_t kSnapshotInterval = 1024;
inline constexpr std::size_t kSnapshotChunkBytes = 512 << 10;  // of a value in etcd
inline constexpr std::size_t kMaxSnapshotBytes = 256 << 20;    // larger: none is taken
inline constexpr Duration kSnapshotRetry = milliseconds(250);  // after an order that failed
inline constexpr std::size_t kSnapshotTries = 8;               // then the next one's turn
inline constexpr Duration kSnapshotSearch = seconds(1);        // none was fit: look again
inline constexpr std::size_t kSnapshotsConfirmed = 8;          // digests remembered for trims
// Behind so many bytes a page of the archive takes no more withdrawals: it fits a log entry.
inline constexpr std::size_t kArchivePageBytes = 256 << 10;
inline constexpr std::uint32_t kMostArchivePage = 4096;       // withdrawals of one page
inline constexpr std::size_t kMaxArchiveLookups = 1024;       // questions that wait for a page
inline constexpr Duration kFullLogRetry = milliseconds(500);  // after a store without space

}  // namespace roulette::limits
