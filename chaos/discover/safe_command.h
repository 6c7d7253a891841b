// A running process's command line, without anything that could be a secret.
//
// Invariant: no rule recognises every secret (`-p x`, a positional token), so an argument is hidden
// unless it is known to be harmless: a flag's name, a file, an address that the process uses, or
// the value of a flag such as --port.
#pragma once

#include <string>
#include <vector>

#include "chaos/discover/running_here.h"

namespace roulette::chaos {

struct SafeCommand {
  std::vector<std::string> words;
  bool complete = true;  // nothing was hidden, so the command can be run
};

[[nodiscard]] SafeCommand safe_command(const RunningProcess& process);

}  // namespace roulette::chaos
