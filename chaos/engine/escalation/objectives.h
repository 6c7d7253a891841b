// Whether a service met its objectives under faults, and by what margin.
//
// Invariant: a verdict that is inconclusive is no outcome; a payment that was lost or made twice is
// none either, but a violation that ends a search at once.
#pragma once

#include <optional>
#include <string>
#include <variant>

#include "chaos/engine/escalation/search.h"
#include "chaos/judge/verdict.h"

namespace roulette::chaos::engine::escalation {

struct Objectives {
  double availability = 0.99;         // share of payments promised within a second
  std::optional<double> p99_ms;       // of payments under faults
  std::optional<double> recovery_ms;  // of the victims
};
// What of an objective's allowance may be used where a step is called comfortable.
inline constexpr double kMargin = 0.8;

struct Judged {
  StepOutcome outcome = StepOutcome::Broken;
  std::string why;  // the figure that came nearest to its bound, or went beyond it
};
struct Violated {
  std::string what;
};
struct Unknown {
  std::string why;
};
using StepResult = std::variant<Judged, Violated, Unknown>;

[[nodiscard]] StepResult judge_step(const judge::Verdict& verdict, const Objectives& objectives);

}  // namespace roulette::chaos::engine::escalation
