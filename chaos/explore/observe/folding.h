// Finds the steps at which an operation changes hands, and those at which a fault would show
// nothing that it does not show at another step.
//
// Invariants: every step stays in the observation, and each fault that is spared has a reason. An
// irreversible step is spared nothing, nor is a step of an operation whose traffic cannot be read.
// Like all of the observation, this is part of the format of explore.json.
#pragma once

#include <string>
#include <vector>

#include "chaos/explore/observe/observation.h"

namespace roulette::chaos::explore {

// Sets Step::hand_over, `incidental` and `spared`.
void fold_steps(Observation& observation, const experiment::SystemPlan& system);

// Of the steps of read_recovery(): those that can be worth a second fault.
[[nodiscard]] std::vector<Step> folded_recovery(std::vector<Step> recovery,
                                                const Observation& observation,
                                                const experiment::Experiment& explored,
                                                const OperationShape& shape);

// Sentences: which faults are spared where, and why.
[[nodiscard]] std::vector<std::string> spared_sentences(const Observation& observation);

}  // namespace roulette::chaos::explore
