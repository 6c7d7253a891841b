// The named bounds of the live page's server: what it keeps, reads and starts at most.
//
// Invariant: nothing in chaos/view/serve grows with the length of a run, the number of its payments
// or the number of viewers beyond these. What is left out because of one is counted and shown.
#pragma once

#include <cstddef>
#include <cstdint>

#include "common/base/time.h"

namespace roulette::chaos::view::serve {

// Reading records.
inline constexpr std::size_t kReadPieceBytes = 256 << 10;  // of one file, before another's turn
inline constexpr std::size_t kMaxRecordsAhead = 1 << 14;   // more than a few such pieces hold
// What one look at a run reads. 167 payments a second write 1 MB/s of what is read here.
inline constexpr std::size_t kMaxBytesPerLook = 4 << 20;
inline constexpr Duration kLookInterval = milliseconds(200);
// A look that had to wait for a core means that the run has to, too: then fewer are taken. The page
// calls the server silent after 3 s.
inline constexpr std::int64_t kRestPerLook = 50;  // times as long as the look took
inline constexpr Duration kLongestRest = seconds(1);
// Between two looks while more is there: a run that goes on keeps the cores.
inline constexpr Duration kCatchUpLive = milliseconds(60), kCatchUpEnded = milliseconds(5);

// One run in memory.
inline constexpr std::size_t kMaxBuckets = 1200;          // then two become one of twice the width
inline constexpr std::size_t kRecentSeconds = 180;        // kept second by second besides
inline constexpr std::size_t kMaxOpenPayments = 1 << 16;  // asked or accepted, and not yet sent
inline constexpr std::size_t kMaxEarlySends = 1 << 17;    // seen at the node before the client knew
inline constexpr Duration kEarlySendKept = seconds(600);
inline constexpr std::size_t kMaxAbsences = 4096;  // the newest
inline constexpr std::size_t kMaxProcesses = 512;
inline constexpr std::size_t kMaxHealthChanges = 512;  // the newest
inline constexpr std::size_t kMaxPhases = 64;
inline constexpr std::size_t kMaxFaultsFollowed = 1 << 20;
// `down` is written just before the fault that causes it. An older outage has another cause.
inline constexpr Duration kDownBeforeFault = seconds(2);
inline constexpr std::size_t kMaxBlocksKept = 64;  // whose payments a reorganisation may take back
inline constexpr std::size_t kLatencyWindow = 1000;  // as the load's own p99_ms

// Several runs.
inline constexpr std::size_t kMaxRunsListed = 2000;  // the newest
inline constexpr std::size_t kMaxRunsWatched = 12;   // in memory
inline constexpr Duration kWatchedAfterLastLook = seconds(60);
inline constexpr std::size_t kMaxRecordFileBytes = 8 << 20;  // verdict.json, journal.json, ...
inline constexpr std::size_t kMaxFirstScreensKept = 500;
inline constexpr std::size_t kMaxFilesStamped = 4096;  // of a run; with more it is always rechecked
// A run that has not begun its log counts as live for so long, even without its lock.
inline constexpr std::int64_t kBeforeLogS = 30;
inline constexpr std::size_t kMaxViewers = 64;
inline constexpr Duration kNewsInterval = milliseconds(500);  // sooner where somebody dies
inline constexpr Duration kFullUpdateInterval = seconds(60);  // all of it again, against any drift

// Explorations.
inline constexpr std::size_t kMaxExplorationsListed = 50;  // the most recently changed
// One that has not ended counts as live for so long after its last run.
inline constexpr std::int64_t kBetweenRunsS = 30;

// The page.
inline constexpr std::size_t kMaxPageFiles = 64;
inline constexpr std::size_t kMaxPageFileBytes = 2 << 20;

// Who may come in.
inline constexpr std::size_t kMaxRequestBytes = 256 << 10;  // such as an alert pasted as a reason
inline constexpr std::size_t kMaxSessions = 64;
inline constexpr Duration kLinkLifetime = seconds(600);

// Work.
inline constexpr std::uint32_t kMaxDurationS = 7 * 86400;
inline constexpr std::size_t kMaxExperimentsListed = 500;
inline constexpr std::size_t kMaxJobsWaiting = 50;
inline constexpr std::size_t kMaxJobsRemembered = 200;
inline constexpr std::size_t kMaxOutputShown = 64 << 10;  // the end of what a program said
inline constexpr std::size_t kMaxJobWords = 4 << 10;      // of them, what stays of each run
inline constexpr Duration kPreviewLimit = seconds(20);
inline constexpr Duration kMakeLimit = seconds(600);  // of a bundle or a report
inline constexpr std::size_t kDownloadPieceBytes = 512 << 10;

}  // namespace roulette::chaos::view::serve
