// What goes wrong for a while: each fault that lasts is one window, which ends by itself.
//
// Invariant: a window is open from the start of its fault until `over`, when the code that undoes
// the fault is called once. The callers that look for an open window apply its effect.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "chaos/cluster/sim/world_part.h"

namespace roulette::chaos::cluster::sim {

struct Window {
  Fault fault;
  Instant over;
  std::uint64_t number = 0;
};

class Windows : WorldPart {
 public:
  using Ended = std::function<void(const Fault&)>;
  Windows(Ground& ground, Ended ended) : WorldPart(ground), ended_(std::move(ended)) {}

  std::uint64_t open(const Fault& fault);  // gives its number
  [[nodiscard]] bool none() const { return open_.empty(); }
  // The first one that is open, or null.
  [[nodiscard]] const Window* find(FaultKind kind) const;
  [[nodiscard]] const Window* find(FaultKind kind, ProcessName of) const;
  [[nodiscard]] const Window* find(std::uint64_t number) const;
  [[nodiscard]] bool dice(const Window* window);  // `amount` in 1000; null: never

  // Until when partitions let nothing through from one to the other; nothing: they do.
  [[nodiscard]] std::optional<Instant> blocked(ProcessName from, ProcessName to) const;
  [[nodiscard]] bool separated(ProcessName a, ProcessName b) const {  // in either direction
    return blocked(a, b) || blocked(b, a);
  }
  [[nodiscard]] Duration slowed(Duration delay, ProcessName from, ProcessName to) const;

  // No fault begins from here on; those that last go on to their ends.
  void heal() { healed_ = true; }
  [[nodiscard]] bool healed() const { return healed_; }

 private:
  void close(std::uint64_t number);

  Ended ended_;
  std::vector<Window> open_;
  std::uint64_t numbers_ = 0;
  bool healed_ = false;
};

}  // namespace roulette::chaos::cluster::sim
