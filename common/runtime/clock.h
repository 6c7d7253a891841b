// The system clocks for code without an event loop, and the UTC time as text.
#pragma once

#include <array>
#include <cstdint>
#include <ctime>
#include <string>

namespace roulette::runtime {

[[nodiscard]] inline std::int64_t clock_us(clockid_t clock) {
  timespec now{};
  ::clock_gettime(clock, &now);
  return std::int64_t{now.tv_sec} * 1'000'000 + now.tv_nsec / 1000;
}

// All processes of a machine share this clock.
[[nodiscard]] inline std::int64_t monotonic_us() {
  return clock_us(CLOCK_MONOTONIC);
}

[[nodiscard]] inline double monotonic_s() {
  return static_cast<double>(monotonic_us()) / 1e6;
}

// The current UTC time as folder names have it: 20240131T235959Z.
[[nodiscard]] inline std::string utc_stamp() {
  const std::time_t now = std::time(nullptr);
  std::tm parts{};
  ::gmtime_r(&now, &parts);
  std::array<char, 32> text{};
  std::strftime(text.data(), text.size(), "%Y%m%dT%H%M%SZ", &parts);
  return text.data();
}

}  // namespace roulette::runtime
