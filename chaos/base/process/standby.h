// A small process that acts in our place if we die, also by SIGKILL: it resumes a paused part, or
// lets the intercepted calls of a part proceed.
//
// Invariant: it does nothing while this object exists, and holds none of our other descriptors.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include <sys/types.h>

#include "common/base/result.h"
#include "common/runtime/descriptor.h"

namespace roulette::chaos::inline base {

class Standby {
 public:
  // `action` runs in a fork of this process, so it must be async-signal-safe. It sees our memory as
  // it is now, and of our descriptors only `kept`.
  [[nodiscard]] static Result<std::unique_ptr<Standby>> start(std::vector<int> kept,
                                                              const std::function<void()>& action);
  // Ends the process, unless hand_over() was called.
  ~Standby();
  Standby(const Standby&) = delete;
  Standby& operator=(const Standby&) = delete;

  // It acts now, and may outlive us.
  void hand_over() { alive_ = runtime::Descriptor(); }

 private:
  Standby() = default;
  pid_t pid_ = -1;
  runtime::Descriptor alive_;  // a pipe that the process reads until we close it
};

}  // namespace roulette::chaos::inline base
