// Which doubts say nothing about the system under test, but only that the machine was too busy.
#pragma once

#include "chaos/judge/finding.h"

namespace roulette::chaos::judge {

// Whether the doubt exists only because the machine stalled, so that a run on a less busy machine
// decides it. A doubt that sums up others is one if all of its causes are.
[[nodiscard]] bool is_stall_doubt(const Finding& doubt);
// Whether the stall was long enough to explain other doubts too. One that only made a fault or a
// payment a little late was not.
[[nodiscard]] bool shows_long_stall(const Finding& doubt);

}  // namespace roulette::chaos::judge
