// Reads a file that names a stack (chaos/experiment/stack_kind.h), and completes it from that
// stack.
//
// Invariants: the file's keys are checked before anything is started. An operation is sent only to
// find the taps, and in a dry run only to a private stack. Under governance, nothing is started and
// no operation is sent here.
#pragma once

#include <string>

#include "chaos/engine/strategy/one_run.h"
#include "chaos/experiment/experiment.h"

namespace roulette::chaos::engine {

// As load_experiment_input(), for any file. The result holds its stack, if it has one.
[[nodiscard]] Result<experiment::Experiment> load_with_stack(const std::string& path,
                                                             const experiment::Variables& variables,
                                                             const RunOptions& options);

}  // namespace roulette::chaos::engine
