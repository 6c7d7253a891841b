// The bounds of the connection between a run and an agent. The lease is in link.h.
#pragma once

#include <cstddef>

#include "common/base/time.h"

namespace roulette::chaos::targets::agent {

inline constexpr int kProtocol = 1;
// The one request that no service handles: see Link::undo_all().
inline constexpr char kSessionService[] = "session", kUndoOperation[] = "undo";
inline constexpr std::size_t kMaxLineBytes = 8 * 1024 * 1024;
inline constexpr std::size_t kMaxQueuedBytes = 64 * 1024 * 1024;  // not yet taken by the peer
inline constexpr std::size_t kMaxQueuedCallbacks = 200'000;       // not yet run by the loop
inline constexpr std::size_t kMaxBannerBytes = 64 * 1024;

inline constexpr Duration kRenewInterval = milliseconds(500);
inline constexpr Duration kLaunchStepLimit = seconds(60);  // without any progress
inline constexpr Duration kUndoLimit = seconds(60);        // then the agent exits regardless
inline constexpr Duration kExitWait = seconds(10);         // of the run for the agent's exit
inline constexpr int kClockSamples = 8;

}  // namespace roulette::chaos::targets::agent
