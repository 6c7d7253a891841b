// Was the run what its file asked for? Faults fired and proven, floors met, load answered, nothing
// died by itself.
//
// Invariant: whatever is missing becomes a reason; no reason is ever dropped because another one is
// graver.
#pragma once

#include <optional>

#include "chaos/judge/history.h"
#include "chaos/judge/verdict.h"

namespace roulette::check {

// Why the recorded proof does not prove the fault (rule fault-proof); nothing when it does. The
// record's own `proven` is not believed.
[[nodiscard]] std::optional<Finding> proof_defect(const FaultRecord& fault);
// The floors of proven faults and of different points.
void weigh_fault_floors(const chaos::Floor& floor, const Verdict& verdict, Reasons& reasons);
// An interruption, and the steps of the run's end that failed.
void weigh_ending(const RunFacts& facts, Reasons& reasons);
// The recorded faults are those that file and seed draw: each once, as drawn, and no others.
void weigh_schedule(const History& history, const RunFacts& facts, Verdict& verdict,
                    Reasons& reasons);
// Counts load and faults into `verdict` and adds a reason for everything that was not as the
// experiment asked.
void weigh_coverage(const History& history, const RunFacts& facts, Verdict& verdict,
                    Reasons& reasons);

}  // namespace roulette::check
