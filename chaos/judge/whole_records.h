// Damage that no rule missed: a record in pieces is part of no clean run, whatever a rule needs.
//
// Invariant: asked only of a run that would pass, so that the verdict of no other changes; of a
// run that ended as it should, nothing here finds anything.
#pragma once

#include <string>

#include "chaos/judge/coverage.h"
#include "chaos/judge/history.h"

namespace roulette::check {

void weigh_wholeness(const std::string& run_dir, const History& history, const RunFacts& facts,
                     Reasons& reasons);

// What the run was made on, which no rule reads: why environment.json is not one that the tool
// wrote; nothing when it is.
[[nodiscard]] std::optional<Finding> environment_defect(const std::string& run_dir);

}  // namespace roulette::check
