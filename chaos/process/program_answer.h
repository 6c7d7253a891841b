// Runs a program and returns what it wrote: `systemctl show`, a readiness probe, a preflight check.
//
// Invariant: it is called by its words, never through a shell. A program that exceeds a limit is
// killed with its children before the call returns. Blocks; any thread.
#pragma once

#include <string>
#include <vector>

#include "common/base/result.h"
#include "common/base/time.h"

namespace roulette::system {

inline constexpr std::size_t kMaxProgramAnswer = 64 * 1024;

// Its standard output and error, once it has exited with 0. Else Preflight, with its last line.
[[nodiscard]] Result<std::string> program_answer(std::vector<std::string> words, Duration limit);

// The file that `program` would run: itself where it has a slash, else the first on PATH. Preflight
// where there is none, or its interpreter (#!) is missing. Runs nothing.
[[nodiscard]] Result<std::string> find_program(const std::string& program);

// "exited with status 3", "was killed by signal 9"; of what waitpid(2) reports.
[[nodiscard]] std::string exit_in_words(int wait_status);

}  // namespace roulette::system
