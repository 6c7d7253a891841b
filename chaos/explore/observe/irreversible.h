// Finds the passes of each operation whose effect cannot be taken back.
//
// Invariant: where the records leave a choice, every candidate is marked.
#pragma once

#include "chaos/explore/observe/passes.h"

namespace roulette::chaos::explore {

// Sets Pass::irreversible. The passes have their names.
void mark_irreversible(Recording& recording, const OperationShape& shape);

}  // namespace roulette::chaos::explore
