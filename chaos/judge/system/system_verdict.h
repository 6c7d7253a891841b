// The verdict on a system that is not ours: who was paid, whether its parts came back, and whether
// the run was what its file asked for.
//
// Invariant: as in verdict.h: a missing source, a fault without proof and an unmet floor can never
// become `pass` (rule no-false-pass).
#pragma once

#include <string>

#include "chaos/judge/judged_run.h"

namespace roulette::check {

// Of an experiment with `system:`.
[[nodiscard]] Result<JudgedRun> judge_system_records(const std::string& run_dir,
                                                     const chaos::Experiment& experiment,
                                                     const RunFacts& facts);

}  // namespace roulette::check
