// Notices that the parts run other code than an exploration began with.
//
// The digest is made before any run, from the parts' commands. It cannot see into a container, a
// systemd unit or another host. The records of the runs can, so they are compared too.
#pragma once

#include <filesystem>
#include <string>

#include "chaos/experiment/system_plan.h"
#include "chaos/explore/record/exploration.h"
#include "common/base/result.h"

namespace roulette::chaos::explore {

// In hex.
[[nodiscard]] std::string programs_digest(const experiment::SystemPlan& system);

// An error names a part that ran another build in the later run (docs/audit/evidence.md). A
// process that only came or went is not another build.
[[nodiscard]] Status check_same_programs(const std::filesystem::path& earlier_run,
                                         const std::filesystem::path& later_run);

// Before an exploration is continued: a held cell that gives pods an image by its tag has to be
// tried again, because only a pull shows whether the tag has moved. Returns whether there was one.
[[nodiscard]] bool reopen_tagged_upgrades(const experiment::SystemPlan& system,
                                          Exploration& exploration);

}  // namespace roulette::chaos::explore
