// Whether a command of a user's file could start: its program, the script behind an interpreter,
// the folder that it changes to, and the right to use `sudo`.
//
// Invariant: it executes nothing of the command, and refuses only what is sure to fail. What it
// cannot read for certain, such as a shell's variables, passes.
#pragma once

#include <string>
#include <vector>

#include "common/base/result.h"

namespace roulette::chaos::inline base {

// Preflight, with the remedy. `may_be_built`: an earlier step may still make its script or folder.
[[nodiscard]] Status check_command_line(const std::vector<std::string>& words,
                                        bool may_be_built = false);

}  // namespace roulette::chaos::inline base
