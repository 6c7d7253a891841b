// When the run's event loop did not run, for whatever reason: a timer that fires late.
//
// Invariant: while the loop stalls, no request is sent and no response is read, so every time that
// the run measures across a stall is too long by at most that stall.
#pragma once

#include <vector>

#include "chaos/record/own_delay.h"
#include "common/runtime/event_loop.h"

namespace roulette::chaos::engine {

class LoopWatch {
 public:
  explicit LoopWatch(runtime::EventLoop& loop);

  // Those since the last call, including one that lasts until now.
  [[nodiscard]] std::vector<record::OwnDelay> take();
  [[nodiscard]] Duration stalled() const { return stalls_.total(); }

 private:
  void look();

  runtime::EventLoop& loop_;
  Instant looked_ = loop_.now();
  record::OwnDelayLog stalls_;
  runtime::Timer timer_{loop_, [this] { look(); }};
};

}  // namespace roulette::chaos::engine
