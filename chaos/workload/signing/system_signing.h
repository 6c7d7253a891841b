// The signing workload on a user's own system (`system.signing`).
//
// Invariant: faults are allowed only after a signature has verified under the file's test key.
#pragma once

#include <string>

#include "chaos/experiment/experiment.h"
#include "chaos/workload/workload.h"
#include "common/runtime/event_loop.h"

namespace roulette::chaos::workload::signing {

// Creates its record files in `run_dir`; starts nothing.
[[nodiscard]] Result<UnderTest> make_signing_system(runtime::EventLoop& loop,
                                                    const experiment::Experiment& experiment,
                                                    const std::string& run_dir);
// What a run would find now, a line each. Starts nothing and requests no signature.
[[nodiscard]] Status describe_signing_system(const experiment::SystemPlan& plan,
                                             const targets::Say& say);

}  // namespace roulette::chaos::workload::signing
