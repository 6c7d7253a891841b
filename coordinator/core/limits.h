// Limits and timeouts of the coordinator.
#pragma once

#include <cstddef>

#include "common/base/time.h"

namespace roulette::limits {

inline constexpr std::size_t kMaxOpenRequests = 4096;       // client requests waiting for an answer
inline constexpr std::size_t kMaxSigningWithdrawals = 256;  // withdrawals in signing at once
inline constexpr std::size_t kMaxOutstandingPerSigner = 64;   // sign requests without an answer
inline constexpr std::size_t kNoncePoolTarget = 32;           // public nonces kept ready per signer
inline constexpr Duration kSignerOverdue = milliseconds(50);  // any-quorum: chosen last afterwards
inline constexpr Duration kSignerPing = milliseconds(100);
inline constexpr Duration kSignerSilent = milliseconds(400);  // not counted as known afterwards
inline constexpr Duration kHeartbeat = milliseconds(50);      // between coordinators
inline constexpr Duration kPeerSilent = milliseconds(250);
inline constexpr Duration kPeerStuck = milliseconds(500);
inline constexpr Duration kChainPoll = milliseconds(100);
inline constexpr Duration kForeignWorkGrace = milliseconds(500);
inline constexpr std::size_t kBlocksPerFetch = 16;
inline constexpr Duration kLedgerRetry = milliseconds(300);       // no answer: ask another replica
inline constexpr Duration kLedgerRetryMost = milliseconds(1200);  // doubling stops here
inline constexpr Duration kClientPatience = seconds(4);           // no ledger answer: 503, unknown
inline constexpr Duration kMaxClientWait = seconds(30);           // Prefer: wait=N, at most
inline constexpr Duration kOwnerPatience =
    seconds(1);  // a live owner's withdrawal stands still: others go on
inline constexpr std::size_t kMaxSendsInFlight =
    64;  // to the node: its other answers come in between
inline constexpr Duration kJournalRecheck =
    seconds(1);  // heads that the ledger keeps are compared again
inline constexpr std::size_t kFinishedKept = 16384;  // half a minute of withdrawals at full load
inline constexpr std::size_t kQuorumsKept = 256;     // signer sets with their parsed shares

// Admission (admission.h). New keys beyond the work in progress wait in a queue.
inline constexpr Duration kQueueTarget = milliseconds(500);  // from proposal to signature
inline constexpr std::size_t kLeastAdmitted = 32;            // in progress, however slow signing is
inline constexpr std::size_t kBacklogAdmitted = 256;         // waiting for coins, and for the node
inline constexpr Duration kBacklogOfOutage = seconds(5);     // an older backlog is no overload
inline constexpr std::size_t kMaxUnsentWithdrawals = 8192;   // accepted, and not yet at a node
inline constexpr Duration kMaxAdmissionWait = seconds(1);    // then the queue is refused
inline constexpr std::size_t kMaxAdmissionQueue = 256;
inline constexpr std::size_t kOverloadedQueue = 64;  // the same, within that wait after a refusal
// Each open request takes one of the HTTP server's connections, and probes need some too.
inline constexpr std::size_t kCrowdedRequests = 384;  // from here on, `Prefer: wait` is cut short
inline constexpr std::size_t kMaxHttpRequests = 448;
inline constexpr std::size_t kHttpRequestsForRetries = 32;  // beyond that, for recent keys only

// Of an interactive scheme. A session has one multiplication per peer and input, which sends 62 kB
// to each member. A signer with so many open gets no more, so that all fit its send queue.
inline constexpr std::size_t kMultiplicationsPerSigner = 16;
inline constexpr Duration kRoundTimeout = seconds(1);  // without a message: cancelled
inline constexpr std::size_t kRoundTimeoutDoublings = 3;
inline constexpr Duration kFailedSetRetry = milliseconds(500);   // once all signer sets have failed
inline constexpr Duration kQuorumHeadStart = milliseconds(250);  // its set-ups before all others
// Set-up messages from one signer to another. An honest signer may send 24, and then 12 a second.
inline constexpr std::int64_t kRelayedSetupBurst = 32;
inline constexpr Duration kRelayedSetupInterval = milliseconds(50);

}  // namespace roulette::limits
