// The bounds of Compose projects and of the calls to their engine.
#pragma once

#include <cstddef>
#include <cstdint>

#include "common/base/time.h"

namespace roulette::chaos::targets::compose {

inline constexpr std::size_t kMostProjectContainers = 100;
inline constexpr std::size_t kMostModelBytes = 8 * 1024 * 1024;  // of `compose config`
inline constexpr Duration kEngineCallLimit = seconds(60);
inline constexpr Duration kComposeConfigLimit = seconds(60);
inline constexpr Duration kNodeSearchLimit = seconds(60);
// A new container waits for its taps for at most this long.
inline constexpr Duration kStartHoldLimit = seconds(10);
// From the stop signal to SIGKILL, when a container is restarted for its taps.
inline constexpr Duration kClientStopLimit = seconds(5);
// The same for a container without a `stop_grace_period` whose image is replaced.
inline constexpr Duration kUsualStopLimit = seconds(5);
// The same when a test project is stopped.
inline constexpr int kProjectStopLimitS = 3;

// Of all that is copied for one test project.
inline constexpr std::uintmax_t kMostCopiedBytes = 10ULL << 30U;
inline constexpr std::uintmax_t kLeastCopiedFileBytes = 4096;  // each file counts as this large
inline constexpr Duration kDataCopyLimit = seconds(3600);
// Of the blocked connections of one kind. All others are blocked too.
inline constexpr std::size_t kMostNamedConnections = 128;

}  // namespace roulette::chaos::targets::compose
