// Whether an experiment on a user's own system makes sense as a whole: its faults target parts that
// it has, at messages that its taps can see.
#pragma once

#include <optional>

#include "chaos/experiment/experiment.h"

namespace roulette::chaos::experiment {

// Of an experiment with `system:`; the pointer begins at the extension ("/faults/0/target/part").
[[nodiscard]] std::optional<PlanDefect> system_defect(const Experiment& experiment);

}  // namespace roulette::chaos::experiment
