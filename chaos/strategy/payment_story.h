// What became of the first payment that went wrong, in the last lines that a run prints.
#pragma once

#include "chaos/judge/verdict.h"

namespace roulette::chaos {

// On stderr; nothing where no payment of somebody's own system went wrong.
void print_stories(const check::Verdict& verdict);

}  // namespace roulette::chaos
