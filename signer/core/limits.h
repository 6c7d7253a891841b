// Limits of the signer's queues and pools.
#pragma once

#include <cstddef>

#include "common/base/time.h"

namespace roulette::limits {

inline constexpr std::size_t kRetryResponses =
    1024;  // exact answers kept for exact retries, in RAM
inline constexpr std::size_t kPendingSharesPerConnection =
    128;  // requests whose record is not durable yet
inline constexpr std::size_t kWaitingSendsPerConnection =
    512;                                               // outputs waiting for a durable record
inline constexpr std::size_t kSignerConnections = 64;  // coordinators' connections to one signer
inline constexpr std::size_t kMaxUnsignedTxBytes = 4096;
inline constexpr std::size_t kCachedQuorums = 64;         // checked signer sets kept ready
inline constexpr Duration kKeyProbe = milliseconds(250);  // a key in a token is tried

// Of an interactive scheme. A session has one multiplication per peer and input.
inline constexpr std::size_t kOpenMultiplications = 64;  // a connection with so many opens no more
inline constexpr Duration kSessionIdle = seconds(10);    // without a message: the session is erased
inline constexpr Duration kSetupTimeout = seconds(1);    // without progress: it may be replaced
inline constexpr std::size_t kSetupTimeoutDoublings = 3;
// With one peer. Each set-up lets a cheating peer guess once at the secret bits of its seeds.
inline constexpr std::int64_t kSetupBurst = 8;
inline constexpr Duration kSetupInterval = milliseconds(250);

}  // namespace roulette::limits
