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
#include <vector>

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
  // A slow disk: no sync returns for so long, and then they are as after slow_down(). A process
  // that does not wait for its syncs goes on, and has nothing on its disk from then on.
  void stall(std::int64_t for_us);
  // When syncs have waited for stall(), since the last call.
  struct Wait {
    std::int64_t from_us = 0, to_us = 0;
  };
  [[nodiscard]] std::vector<Wait> take_waits();
  // The process has been sent SIGKILL for a power loss.
  void close();
  void reopen();

  // A sync that makes something durable has been carried out. Blocks; returns whether it counts.
  [[nodiscard]] bool pass(const std::function<bool()>& caller_waits);

 private:
  // False: its caller has been killed.
  [[nodiscard]] bool await_stall(std::unique_lock<std::mutex>& lock,
                                 const std::function<bool()>& caller_waits);

  std::mutex mutex_;
  std::condition_variable changed_;
  unsigned holds_ = 0;
  bool closed_ = false;
  std::int64_t passed_us_ = 0, slow_until_us_ = 0, stalled_until_us_ = 0;
  std::vector<Wait> waits_;
};

}  // namespace roulette::chaos::inline base::power
