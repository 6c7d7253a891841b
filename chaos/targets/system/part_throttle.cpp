// See part_throttle.h.
#include "chaos/targets/system/part_throttle.h"

#include <utility>

namespace roulette::chaos::targets {
namespace {

constexpr Duration kThrottlePeriod = milliseconds(100);  // so 1 ms is one percent
constexpr Duration kThrottleLook = milliseconds(1);

}  // namespace

PartThrottle::PartThrottle(runtime::EventLoop& loop, Part& part, std::uint32_t percent)
    : loop_(loop),
      part_(part),
      control_(*part.control().as<Pausable>()),
      running_(milliseconds(percent)),
      timer_(loop, [this] { step(); }) {
  if (const auto all = part.locations(); all.size() > part.plan().target.victims)
    instance_ = all.front().name;
  timer_.arm(loop.now());
}

void PartThrottle::pause() {
  auto* chooser = instance_.empty() ? nullptr : part_.control().as<ChoosesVictims>();
  if (chooser != nullptr) chooser->aim_at(instance_);
  outcome_ = control_.pause();
  if (chooser != nullptr) chooser->aim_at("");
  is_pausing_ = outcome_.ok();
}

void PartThrottle::resume() {
  if (const auto since = std::exchange(stopped_since_, std::nullopt))
    stopped_ = stopped_ + (loop_.now() - *since);
  if (std::exchange(is_pausing_, false)) outcome_ = control_.resume();
}

void PartThrottle::step() {
  Duration next = kThrottleLook;
  if (stopped_since_) {
    resume();
    next = running_;
  } else if (!is_pausing_) {
    pause();
  } else if (control_.is_paused()) {
    stopped_since_ = loop_.now();
    next = kThrottlePeriod - running_;
  }
  if (outcome_) timer_.arm(loop_.now() + next);
}

Result<Duration> PartThrottle::end() {
  timer_.cancel();
  resume();
  if (!outcome_) return outcome_.error();
  return stopped_;
}

}  // namespace roulette::chaos::targets
