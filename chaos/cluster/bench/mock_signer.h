// A fast ECDSA signer over HTTP, on a thread of this process, that can stall for a measured time.
//
// Invariant: it measures its stall with its own clock readings, so a run's figures can be compared
// with the truth. Its key is a constant and guards nothing.
#pragma once

#include <atomic>
#include <cstdint>
#include <future>
#include <string>
#include <thread>

#include "common/base/result.h"
#include "common/base/time.h"

namespace roulette::chaos::cluster::bench {

class MockSigner {
 public:
  // It answers nothing for `stall` when request number `stall_at` arrives; 0: never.
  MockSigner(std::uint64_t stall_at, Duration stall);
  ~MockSigner();
  MockSigner(const MockSigner&) = delete;
  MockSigner& operator=(const MockSigner&) = delete;

  // An open-loop experiment without faults on this signer. Call it once.
  [[nodiscard]] Result<std::string> experiment(double rate_per_s, std::uint32_t seconds);
  [[nodiscard]] double stalled_ms() const { return static_cast<double>(stalled_us_) / 1000; }

 private:
  void serve(std::uint64_t stall_at, Duration stall);

  std::promise<Result<std::uint16_t>> port_;
  std::atomic<bool> ending_ = false;
  std::atomic<std::int64_t> stalled_us_ = 0;
  std::thread thread_;
};

}  // namespace roulette::chaos::cluster::bench
