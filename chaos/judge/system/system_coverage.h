// What a run on a user's system covered, and whether that is enough for a pass: points, holds, the
// time watched, and how long each fault interrupted the service.
//
// Invariant: it finds no violation. What the records do not show becomes a doubt or a limit.
#pragma once

#include <vector>

#include "chaos/judge/history.h"
#include "chaos/judge/system/who_was_paid.h"
#include "chaos/judge/verdict.h"

namespace roulette::check {

// Fills `coverage` and `outages`; the verdict's faults must have been counted.
void describe_coverage(const History& history, const system::Payments& payments, Verdict& verdict);

// A hold that is missing or was broken, a watch that was too short, a return that only an open port
// shows, a point that did not occur. None under the first rules.
[[nodiscard]] std::vector<Finding> coverage_doubts(const History& history,
                                                   const system::Payments& payments);

}  // namespace roulette::check
