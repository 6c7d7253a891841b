// The syncs and renames that a part makes after a restart, from which an exploration learns the
// system calls of its recovery (chaos/explore/observe/provoked.h).
//
// Invariant: of each process it keeps the first calls, without a gap. Thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <mutex>
#include <utility>
#include <vector>

#include "chaos/base/power/named_call.h"

namespace roulette::chaos::targets {

inline constexpr std::size_t kMostRestartCalls = 200;  // of one process

struct RestartCall {
  power::NamedCall call;
  std::int64_t at_us = 0;
};

class RestartCalls {
 public:
  // Before each start of the part. The calls of its first process are not kept.
  void note_start() {
    const std::lock_guard lock(mutex_);
    room_ = std::exchange(has_started_, true) ? kMostRestartCalls : 0;
  }

  // A sync or a rename, before it is made.
  void note(const power::NamedCall& call, std::int64_t at_us) {
    const std::lock_guard lock(mutex_);
    if (room_ == 0) return;
    --room_;
    calls_.push_back({call, at_us});
  }

  [[nodiscard]] std::vector<RestartCall> take() {
    const std::lock_guard lock(mutex_);
    return std::exchange(calls_, {});
  }

 private:
  std::mutex mutex_;  // of everything below
  bool has_started_ = false;
  std::size_t room_ = 0;
  std::vector<RestartCall> calls_;
};

}  // namespace roulette::chaos::targets
