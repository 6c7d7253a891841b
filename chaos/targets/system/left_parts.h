// What a run that was killed has left behind: parts that it started and that still run, and victims
// of its faults that are not back.
//
// Invariants: a part is noted before anything is done to it, and forgotten when there is nothing
// left to fix. The notes of a run in progress are left alone. Only their user can read and write
// them. They outlast the tool but, like any process, not a reboot.
#pragma once

#include <string>
#include <vector>

#include "chaos/base/process/held_process.h"
#include "chaos/base/process/start_apart.h"
#include "chaos/experiment/part_plan.h"
#include "common/base/result.h"

namespace roulette::chaos::targets {

// In place of an earlier note of that part by this run. `start`: the command that starts it by
// hand, where its control knows one.
[[nodiscard]] Status note_part(const experiment::PartPlan& part, const ProcessFacts& process,
                               const std::string& start = "", Lineage lineage = Lineage::None);
void forget_part(const experiment::PartPlan& part);

// What dead runs have left, a line each, with the command that fixes it.
[[nodiscard]] std::vector<std::string> left_parts();

}  // namespace roulette::chaos::targets
