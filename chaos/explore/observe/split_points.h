// Tells apart the passes that share a point: an operation's own messages from polls, and those of
// one sender from those of another.
//
// Invariant: a point is split only where a trigger or its victims can tell the parts apart too.
#pragma once

#include "chaos/explore/observe/passes.h"

namespace roulette::chaos::explore {

// Sets Pass::split, and gives those passes a `point` that is only a key. They have their names.
void split_points(Recording& recording);

}  // namespace roulette::chaos::explore
