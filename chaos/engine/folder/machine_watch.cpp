// Sleeping and looking at the clock: see machine_watch.h.
#include "chaos/engine/folder/machine_watch.h"

#include <chrono>
#include <utility>

#include "chaos/engine/folder/machine_pressure.h"

namespace roulette::chaos::engine {
namespace {

using Clock = std::chrono::steady_clock;

constexpr std::chrono::milliseconds kNap{50};
// Shorter ones are what a busy machine does to everybody, all the time.
constexpr std::chrono::milliseconds kShortestPause{300};
constexpr std::size_t kMostPauses = 10'000;  // half an hour of nothing else

std::int64_t us(Clock::time_point at) {
  return std::chrono::duration_cast<std::chrono::microseconds>(at.time_since_epoch()).count();
}

}  // namespace

MachineWatch::MachineWatch() : thread_([this] { watch(); }) {}

MachineWatch::~MachineWatch() {
  {
    const std::lock_guard lock(mutex_);
    over_ = true;
  }
  changed_.notify_all();
  thread_.join();
}

void MachineWatch::watch() {
  MachinePressure pressure(own_pressure_sources(), Instant{us(Clock::now())});
  std::unique_lock lock(mutex_);
  while (!over_) {
    const Clock::time_point due = Clock::now() + kNap;
    changed_.wait_until(lock, due, [this] { return over_; });
    const Clock::time_point woke = Clock::now();
    for (const record::OwnDelay& stall : pressure.sample(Instant{us(woke)})) stalls_.add(stall);
    if (woke - due < kShortestPause || pauses_.size() >= kMostPauses) continue;
    pauses_.push_back({us(due), us(woke)});
    paused_ = paused_ + microseconds(us(woke) - us(due));
  }
}

std::vector<MachinePause> MachineWatch::take() {
  const std::lock_guard lock(mutex_);
  return std::exchange(pauses_, {});
}

std::vector<record::OwnDelay> MachineWatch::take_stalls() {
  const std::lock_guard lock(mutex_);
  return stalls_.take();
}

Duration MachineWatch::paused() {
  const std::lock_guard lock(mutex_);
  return paused_;
}

Duration MachineWatch::stalled() {
  const std::lock_guard lock(mutex_);
  return paused_ + stalls_.total();
}

}  // namespace roulette::chaos::engine
