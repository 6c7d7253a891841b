// Faults that last, and what they hold back: see world_windows.h.
#include "chaos/cluster/sim/world_windows.h"

#include <algorithm>

namespace roulette::chaos::cluster::sim {
namespace {

constexpr Duration kSlowest = seconds(1);  // of a slow link, one way

}  // namespace

std::uint64_t Windows::open(const Fault& fault) {
  trace_.note(agenda_.now(), fault.a, "begins", fault_kind_name(fault.kind), fault.amount);
  open_.push_back({fault, agenda_.now() + fault.down, ++numbers_});
  ++counts_.windows;
  agenda_.after(fault.down, [this, number = numbers_] { close(number); });
  return numbers_;
}

void Windows::close(std::uint64_t number) {
  const auto at = std::find_if(open_.begin(), open_.end(),
                               [&](const Window& window) { return window.number == number; });
  const Fault fault = at->fault;
  open_.erase(at);
  trace_.note(agenda_.now(), fault.a, "ends", fault_kind_name(fault.kind), 0);
  ended_(fault);
}

const Window* Windows::find(FaultKind kind) const {
  for (const Window& window : open_) {
    if (window.fault.kind == kind) return &window;
  }
  return nullptr;
}

const Window* Windows::find(FaultKind kind, ProcessName of) const {
  for (const Window& window : open_) {
    if (window.fault.kind == kind && window.fault.a == of) return &window;
  }
  return nullptr;
}

const Window* Windows::find(std::uint64_t number) const {
  for (const Window& window : open_) {
    if (window.number == number) return &window;
  }
  return nullptr;
}

bool Windows::dice(const Window* window) {
  return window != nullptr && prng_.below(1000) < window->fault.amount;
}

std::optional<Instant> Windows::blocked(ProcessName from, ProcessName to) const {
  std::optional<Instant> until;
  for (const Window& window : open_) {
    if (window.fault.kind != FaultKind::Partition) continue;
    const bool inside = window.fault.group.contains(from);
    if (inside == window.fault.group.contains(to)) continue;
    if (window.fault.one_way && !inside) continue;
    until = std::max(until.value_or(window.over), window.over);
  }
  return until;
}

Duration Windows::slowed(Duration delay, ProcessName from, ProcessName to) const {
  for (const Window& window : open_) {
    const Fault& fault = window.fault;
    if (fault.kind != FaultKind::SlowLink || (fault.a != from && fault.a != to)) continue;
    delay = std::min(delay * std::max<std::int64_t>(1, fault.amount), delay + kSlowest);
  }
  return delay;
}

}  // namespace roulette::chaos::cluster::sim
