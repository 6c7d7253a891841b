// See loop_watch.h.
#include "chaos/engine/folder/loop_watch.h"

#include <utility>

namespace roulette::chaos::engine {
namespace {

constexpr Duration kLoopLook = milliseconds(25);
constexpr Duration kShortestStall = milliseconds(75);

}  // namespace

LoopWatch::LoopWatch(runtime::EventLoop& loop) : loop_(loop) {
  look();
}

// The stall may have begun at any time since the last look.
void LoopWatch::look() {
  const Instant before = std::exchange(looked_, loop_.now());
  if (looked_ - before >= kShortestStall) stalls_.add(record::OwnDelay::kLoop, before, looked_);
  timer_.arm(looked_ + kLoopLook);
}

std::vector<record::OwnDelay> LoopWatch::take() {
  look();
  return stalls_.take();
}

}  // namespace roulette::chaos::engine
