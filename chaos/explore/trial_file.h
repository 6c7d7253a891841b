// The experiment file of each run of an exploration, and the file that reproduces a finding.
//
// Invariant: each is the explored file with other faults and another length of load, and is read
// and checked like any file that a user wrote.
#pragma once

#include <string>

#include "chaos/explore/record/exploration.h"

namespace roulette::chaos::explore {

// Of the last of `exploration.runs`. Only its closing cells become due after `load_s`.
[[nodiscard]] Result<experiment::Experiment> trial_experiment(
    const experiment::Experiment& explored, const Exploration& exploration, double load_s);

// YAML, with the explanation and the remedy in its description.
[[nodiscard]] Result<std::string> reproduction_text(const experiment::Experiment& explored,
                                                    const Exploration& exploration,
                                                    const ExplorationFinding& finding);

}  // namespace roulette::chaos::explore
