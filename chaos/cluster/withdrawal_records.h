// The cluster's evidence::programme::RecordTracer, which keeps the invariant of run_timeline.h.
#pragma once

#include <string>
#include <vector>

#include "chaos/evidence/programme/run_timeline.h"

namespace roulette::chaos::cluster {

// Every record of the withdrawal that the violation names, and the faults near them. Empty where
// the run has no ledger, or the violation names no withdrawal.
[[nodiscard]] std::vector<evidence::programme::Moment> trace_withdrawal(
    const std::string& run_dir, const judge::Finding& violation);

}  // namespace roulette::chaos::cluster
