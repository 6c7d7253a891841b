// See sync_gate.h.
#include "chaos/base/power/sync_gate.h"

#include <algorithm>
#include <chrono>
#include <utility>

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

void SyncGate::stall(std::int64_t for_us) {
  const std::lock_guard lock(mutex_);
  stalled_until_us_ = runtime::monotonic_us() + for_us;
  slow_until_us_ = stalled_until_us_ + kSlowSyncsUs;
}

std::vector<SyncGate::Wait> SyncGate::take_waits() {
  const std::lock_guard lock(mutex_);
  return std::exchange(waits_, {});
}

bool SyncGate::await_stall(std::unique_lock<std::mutex>& lock,
                           const std::function<bool()>& caller_waits) {
  const std::int64_t came_us = runtime::monotonic_us();
  std::int64_t now_us = came_us;
  bool waits = true;
  while (waits && !closed_ && now_us < stalled_until_us_) {
    const std::chrono::microseconds left(stalled_until_us_ - now_us);
    changed_.wait_for(lock, std::min<std::chrono::microseconds>(left, kHeldSyncLook));
    waits = caller_waits();
    now_us = runtime::monotonic_us();
  }
  if (now_us > came_us) waits_.push_back({came_us, now_us});
  return waits;
}

void SyncGate::close() {
  const std::lock_guard lock(mutex_);
  closed_ = true;
  changed_.notify_all();
}

void SyncGate::reopen() {
  const std::lock_guard lock(mutex_);
  closed_ = false;
  slow_until_us_ = stalled_until_us_ = 0;
}

bool SyncGate::pass(const std::function<bool()>& caller_waits) {
  std::unique_lock lock(mutex_);
  if (!await_stall(lock, caller_waits)) return false;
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
