// Slows a part down: pauses and resumes it ten times a second.
//
// Invariants: only the time from a confirmed pause to the request that ends it counts as stopped.
// The part's control resumes it if the tool dies.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "chaos/targets/system/part.h"

namespace roulette::chaos::targets {

class PartThrottle {
 public:
  // The part must be Pausable. It may run for `percent` of the time, from 1 to 99.
  PartThrottle(runtime::EventLoop& loop, Part& part, std::uint32_t percent);
  // Resumes it for good. Returns for how long it was stopped, or the first failure.
  [[nodiscard]] Result<Duration> end();

 private:
  void step();
  void pause();
  void resume();

  runtime::EventLoop& loop_;
  Part& part_;
  Pausable& control_;
  const Duration running_;  // of each period
  std::string instance_;    // of several, always the same one
  bool is_pausing_ = false;
  std::optional<Instant> stopped_since_;
  Duration stopped_{};
  Status outcome_;
  runtime::Timer timer_;
};

}  // namespace roulette::chaos::targets
