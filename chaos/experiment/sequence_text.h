// The faults of a file in words, with what only their rules know: anchors, and turns in a sequence.
#pragma once

#include <cstddef>
#include <string>

#include "chaos/experiment/schedule.h"

namespace roulette::chaos::experiment {

// As fault_sentence(instance), for an instance of this experiment's schedule.
[[nodiscard]] std::string fault_sentence(const Experiment& experiment,
                                         const FaultInstance& instance);
// How the faults of a file with `sequence` are tried; empty for any other file.
[[nodiscard]] std::string sequence_sentence(const Experiment& experiment);
// SequencePlan::closing; 0 for a file without `sequence`.
[[nodiscard]] std::size_t closing_rules(const Experiment& experiment);

}  // namespace roulette::chaos::experiment
