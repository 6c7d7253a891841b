// The search for the breaking point: the hardest disturbance at which the objectives still held.
//
// Invariant: each answer narrows it: `held` rises, `broken` falls, and it ends where they meet. It
// goes up in longer strides only from a step that held with margin, steps back from one that did
// not hold, and never leaves out a whole level of the ladder. A second pass with another seed then
// has to end within one step. It runs nothing and knows no clock.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "chaos/engine/escalation/disturbance.h"

namespace roulette::chaos::engine::escalation {

enum class StepOutcome : std::uint8_t { WithMargin, Held, Broken };

class StepSearch {
 public:
  explicit StepSearch(const std::vector<Disturbance>& steps);

  struct Trial {
    std::size_t step = 0;
    bool confirming = false;  // to be drawn from another seed
  };
  [[nodiscard]] std::optional<Trial> next() const;  // nothing: it is over
  void record(StepOutcome outcome);                 // of next()

  // The hardest step that held in both passes; nothing where not even the first did.
  [[nodiscard]] std::optional<std::size_t> breaking_point() const;
  // The second pass ended within one step of the first. Only then is there a result.
  [[nodiscard]] bool confirmed() const;
  [[nodiscard]] bool reached_top() const;  // everything that was approved held

 private:
  // Steps as numbers: -1 holds by itself, size() is beyond the budget.
  struct Pass {
    std::int64_t held = -1, broken = 0, at = 0, stride = 1;
    [[nodiscard]] bool over() const { return broken == held + 1; }
    void record(StepOutcome outcome);
  };
  [[nodiscard]] std::int64_t ladder_limit(std::int64_t held) const;
  [[nodiscard]] bool second_is_over() const;
  void aim(Pass& pass) const;

  std::vector<Level> levels_;
  Pass first_, second_;
};

}  // namespace roulette::chaos::engine::escalation
