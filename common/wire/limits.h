// Limits and intervals of the protocol: those that the codec enforces or that several roles share.
//
// At a limit, work is refused, counted and reported; nothing grows past it and nothing blocks.
#pragma once

#include <cstddef>
#include <cstdint>

#include "common/base/time.h"

namespace roulette::limits {

inline constexpr std::size_t kMaxFrameBytes = 1 << 20;  // docs/cluster/protocol.md
inline constexpr std::size_t kMaxFeedViewsPerFrame = 128;
inline constexpr std::size_t kMaxDetailBytes = 1024;  // a reason for humans, printable ASCII
// Of any scheme; which size is right is for the scheme to say (SchemeFacts).
inline constexpr std::size_t kMaxPublicNonceBytes = 66;  // BIP 445, BIP 327: two points
inline constexpr std::size_t kMaxShareBytes = 129;       // 32, 64 or 129 today
inline constexpr std::size_t kMaxSigners = 128;          // BIP 445
inline constexpr std::size_t kMaxInputsPerTransaction = 8;
// Of the messages between signers of an interactive scheme.
inline constexpr std::size_t kMaxSetupBytes = 20'600;
inline constexpr std::size_t kMaxRoundBytesPerInput = 50'000;
inline constexpr std::size_t kMaxScriptBytes = 10'000;        // consensus: longer is unspendable
inline constexpr std::size_t kMaxTransactionBytes = 100'000;  // the node's relay limit (400 000 WU)
inline constexpr std::uint32_t kMaxUnsettledAncestors = 20;   // bitcoind's own limit is 25
inline constexpr std::size_t kNoncePoolPerConnection = 64;    // unused secret nonces
inline constexpr std::size_t kMaxBatchCommands = 64;
// Every block fits: 4,000,000 WU of the least transactions (60 B, 240 WU) are 16,666 txids of 32 B;
// an output to the wallet (43 B, 172 WU) takes 17 B. Below the frame and etcd's 1.5 MiB a request.
inline constexpr std::size_t kMaxBatchBytes = 640 << 10;
inline constexpr std::size_t kMaxQueuedCommands = 8192;
inline constexpr std::size_t kMaxAccounts = 1024;
inline constexpr std::size_t kMaxClusterIdBytes = 64;
inline constexpr Duration kLedgerHeartbeat = milliseconds(50);
inline constexpr Duration kLedgerPeerSilent =
    milliseconds(150);  // no proposer of choice afterwards
inline constexpr std::size_t kMaxIdempotencyKeyBytes = 255;
inline constexpr std::size_t kMaxAccountNameBytes = 64;
inline constexpr std::size_t kMaxClientNameBytes = 64;
inline constexpr std::size_t kMaxClients = 1024;
inline constexpr std::size_t kMaxAllowedAddresses = 10'000;  // of one account
inline constexpr Duration kDrain = milliseconds(3000);       // rule orderly-stop

}  // namespace roulette::limits
