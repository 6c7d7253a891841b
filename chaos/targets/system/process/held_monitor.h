// Keeps a killed container down, whatever its restart policy. Docker, Podman and the kubelet learn
// of a container's end from its monitor (conmon or containerd-shim), the parent of its first
// process. While that is stopped they restart nothing, and the container's network stays, so its
// peers are refused.
//
// Invariant: the monitor continues when this object ends, also if this process is killed. Nothing
// in the engine is changed.
#pragma once

#include <memory>
#include <vector>

#include "chaos/base/process/held_process.h"
#include "chaos/base/process/standby.h"

namespace roulette::chaos::targets {

class HeldMonitor {
 public:
  // Call it before the kill. `first`: the container's first process.
  [[nodiscard]] static Result<std::unique_ptr<HeldMonitor>> hold(const HeldProcess& first);
  ~HeldMonitor();
  HeldMonitor(const HeldMonitor&) = delete;
  HeldMonitor& operator=(const HeldMonitor&) = delete;

  // The monitor is stopped and has not collected the first process, so no other has been started.
  [[nodiscard]] bool holds() const;

 private:
  HeldMonitor() = default;
  ProcessFacts first_;
  std::vector<HeldProcess> monitor_;  // one
  std::unique_ptr<Standby> resumer_;
};

// Whether a process that was sent SIGKILL is gone or has lost its memory. The first process of a
// container is not gone before the monitor has collected those of `exec`, such as a health check.
[[nodiscard]] bool has_died(const HeldProcess& killed);

}  // namespace roulette::chaos::targets
