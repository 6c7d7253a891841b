// Decides whether a sync of a watched process counts, around a power loss at a point.
//
// Invariant: while a Hold exists, no sync returns to its caller, and so none counts. A sync that
// ends after close() never counts. Thread-safe.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>

namespace roulette::chaos::inline base::power {

class SyncGate {
  struct Release {
    void operator()(SyncGate* gate) const;
  };

 public:
  using Hold = std::unique_ptr<SyncGate, Release>;

  // A power loss may follow.
  [[nodiscard]] Hold hold();
  // Whether a sync has counted since then, on the monotonic clock.
  [[nodiscard]] bool passed_since(std::int64_t t_us);
  // A sync was quicker than hold(). For some seconds each takes a little longer, as on a slower
  // disk.
  void slow_down();
  // The process has been sent SIGKILL for a power loss.
  void close();
  void reopen();

  // A sync that makes something durable has been carried out. Blocks; returns whether it counts.
  [[nodiscard]] bool pass(const std::function<bool()>& caller_waits);

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  unsigned holds_ = 0;
  bool closed_ = false;
  std::int64_t passed_us_ = 0, slow_until_us_ = 0;
};

}  // namespace roulette::chaos::inline base::power
