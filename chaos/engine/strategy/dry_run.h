// `--dry-run`: what would stop an experiment from starting.
//
// Invariant: no fault is injected, and every check is made although an earlier one failed. The
// checks start nothing and execute no command of the file. Only if all of them pass, and no
// governance folder applies, may a workload have the parts started for one harmless operation.
#pragma once

#include "chaos/engine/strategy/one_run.h"

namespace roulette::chaos::engine {

// The faults that the seed draws, a line each, and their hash.
void print_schedule(const experiment::Experiment& experiment);

// Prints what was found, a line each. The error lists all that is wrong.
[[nodiscard]] Status dry_run(const experiment::Experiment& experiment, const RunOptions& options);

// For a series whose faults are not in the file: `system` has their signals and needs. It leaves
// governance to the caller, and starts nothing. `runs_flag` names `runs_dir`.
[[nodiscard]] Status dry_run_with_needs(const experiment::Experiment& experiment,
                                        const experiment::SystemPlan& system,
                                        const std::string& runs_dir, const std::string& runs_flag);

// Only the programs, the system under test and the runs folder; prints nothing.
[[nodiscard]] Status dry_run_subject(const experiment::Experiment& experiment,
                                     const FlagValues& flags, const std::string& runs_dir);

}  // namespace roulette::chaos::engine
