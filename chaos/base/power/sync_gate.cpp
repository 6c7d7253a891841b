// See sync_gate.h.
#include "chaos/base/power/sync_gate.h"

#include <chrono>

#include "common/runtime/clock.h"

namespace roulette::chaos::inline base::power {
namespace {

constexpr std::chrono::milliseconds kSlowSyncDelay{10}, kHeldSyncLook{50};
constexpr std::int64_t kSlowSyncsUs = 5'000'000;
// For a tool that hangs. A fault that is this late proves nothing anyway.
constexpr std::int64_t kLongestSyncHoldUs = 10'000'000;

}  // namespace

void SyncGate::Release::operator()(SyncGate* gate) const {
  const std::lock_guard lock(gate->mutex_);
  --gate->holds_;
  gate->changed_.notify_all();
}

SyncGate::Hold SyncGate::hold() {
  const std::lock_guard lock(mutex_);
  ++holds_;
  return Hold(this);
}

bool SyncGate::passed_since(std::int64_t t_us) {
  const std::lock_guard lock(mutex_);
  return passed_us_ > t_us;
}

void SyncGate::slow_down() {
  const std::lock_guard lock(mutex_);
  slow_until_us_ = runtime::monotonic_us() + kSlowSyncsUs;
}

void SyncGate::close() {
  const std::lock_guard lock(mutex_);
  closed_ = true;
  changed_.notify_all();
}

void SyncGate::reopen() {
  const std::lock_guard lock(mutex_);
  closed_ = false;
  slow_until_us_ = 0;
}

bool SyncGate::pass(const std::function<bool()>& caller_waits) {
  std::unique_lock lock(mutex_);
  const std::int64_t came_us = runtime::monotonic_us();
  if (came_us < slow_until_us_) changed_.wait_for(lock, kSlowSyncDelay, [this] { return closed_; });
  while (holds_ > 0 && !closed_ && runtime::monotonic_us() - came_us < kLongestSyncHoldUs) {
    changed_.wait_for(lock, kHeldSyncLook);
    if (!caller_waits()) return false;
  }
  if (!closed_) passed_us_ = runtime::monotonic_us();
  return !closed_;
}

}  // namespace roulette::chaos::inline base::power
