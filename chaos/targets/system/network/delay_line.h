// In the agent: holds the frames that delaying_rules() divert to loopback, where no protocol takes
// them, and sends each through its own device when it is due. This needs no netem, and adds no
// device or route that could outlive the agent.
//
// Invariant: frames leave in the order in which they came. A thread of its own keeps the time.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <random>
#include <thread>
#include <vector>

#include "chaos/targets/system/network/network_side.h"
#include "common/runtime/descriptor.h"

namespace roulette::chaos::targets {

struct DelayTally {
  std::int64_t held = 0, lost = 0;  // frames that were held until due, and that could not be sent
  std::int64_t least_held_us = 0;
};

class DelayLine {
 public:
  // For every Ethernet device of the namespace that has an address. Takes marks from `next_mark`.
  [[nodiscard]] static Result<std::unique_ptr<DelayLine>> open(int network, const NetworkSide& side,
                                                               std::uint32_t& next_mark);
  ~DelayLine() { (void)finish(); }
  DelayLine(const DelayLine&) = delete;
  DelayLine& operator=(const DelayLine&) = delete;

  [[nodiscard]] const std::vector<Diversion>& diversions() const { return diversions_; }
  // Sends at once what is still held.
  [[nodiscard]] DelayTally finish();

 private:
  struct Outlet {
    runtime::Descriptor socket;
    int device = 0;
  };
  struct Frame {
    const Outlet* outlet = nullptr;
    Instant came, due;
    std::vector<std::uint8_t> bytes;
  };

  explicit DelayLine(const NetworkSide& side);
  [[nodiscard]] Status add_devices(std::uint32_t& next_mark);
  void serve();
  void take_frames();
  void send_first();

  Duration delay_;
  Duration jitter_;
  std::mt19937_64 random_;
  std::vector<Diversion> diversions_;
  std::vector<Outlet> outlets_;
  runtime::Descriptor stop_;  // an eventfd
  std::vector<std::uint8_t> buffer_;
  std::deque<Frame> frames_;
  std::size_t held_bytes_ = 0;
  DelayTally tally_;
  std::thread thread_;
};

}  // namespace roulette::chaos::targets
