// Finds the passes of each operation whose effect cannot be taken back.
//
// Invariant: it knows a broadcast by the transaction that a tap saw, or by the time at which the
// node had it. Where that leaves a choice, every candidate is marked.
#pragma once

#include "chaos/explore/observe/passes.h"

namespace roulette::chaos::explore {

// Sets Pass::irreversible. The passes have their names.
void mark_irreversible(Recording& recording, const experiment::SystemPlan& plan);

}  // namespace roulette::chaos::explore
