// Finds the call with which each observed payment was broadcast.
//
// Invariant: it knows a broadcast by the transaction that a tap saw, or by the time at which the
// node had it. Where that leaves a choice, every candidate is marked.
#pragma once

#include "chaos/experiment/system_plan.h"
#include "chaos/explore/observe/passes.h"

namespace roulette::chaos::workload::payments {

// Sets Pass::irreversible. The passes have their names.
void mark_broadcasts(explore::Recording& recording, const experiment::SystemPlan& plan);

}  // namespace roulette::chaos::workload::payments
