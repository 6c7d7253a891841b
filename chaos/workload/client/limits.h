// The bounds on what a user's service or driver can make a client wait for or keep in memory.
#pragma once

#include <cstddef>

#include "common/base/time.h"

namespace roulette::chaos::workload {

inline constexpr std::size_t kMaxOpenCalls = 2048;                     // further ones are not sent
inline constexpr std::size_t kMaxSavedBytes = std::size_t{16} * 1024;  // one value of `save`
inline constexpr std::size_t kMaxHandleBytes = 1024;                   // from a driver

inline constexpr Duration kJobPollShare = milliseconds(20);  // of the pause, for each open job
inline constexpr Duration kLongestJobPollPause = milliseconds(250);  // of the oldest and the newest
inline constexpr Duration kLongestPollRetryAfter = seconds(2);
inline constexpr Duration kLongestRetryAfter = seconds(30);

inline constexpr Duration kDriverGrace = seconds(1);  // after `timeout_ms`, and to exit
inline constexpr std::size_t kMaxDriverLineBytes = std::size_t{1024} * 1024;
inline constexpr std::size_t kMaxOverdueCalls = 65'536;  // remembered, to allow a late answer
inline constexpr std::size_t kMaxDriverLogBytes = std::size_t{4} * 1024 * 1024;  // kept on disk
// More standard error than this is a flood: a fixed amount, and more for each request.
inline constexpr std::size_t kDriverStderrBytes = std::size_t{16} * 1024 * 1024;
inline constexpr std::size_t kDriverStderrBytesPerCall = std::size_t{16} * 1024;

}  // namespace roulette::chaos::workload
