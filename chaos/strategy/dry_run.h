// `--dry-run`: what would stop an experiment from starting.
//
// Invariant: nothing is started, signalled, logged or created, and no command of the experiment
// file is executed: it may not be approved yet. Every check is made although an earlier one failed.
#pragma once

#include "chaos/strategy/one_run.h"

namespace roulette::chaos {

// The faults that the seed draws, a line each, and their hash.
void print_schedule(const Experiment& experiment);

// Prints what was found, a line each. The error lists all that is wrong.
[[nodiscard]] Status dry_run(const Experiment& experiment, const RunOptions& options);

// Only the programs, the system under test and the runs folder; prints nothing.
[[nodiscard]] Status dry_run_subject(const Experiment& experiment, const BinaryOptions& binaries,
                                     const std::string& runs_dir);

}  // namespace roulette::chaos
