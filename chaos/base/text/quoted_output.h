// Output and command lines of users' programs, as a message or a record may quote them.
//
// Invariant: output and arguments are masked (masks.h). Their text is one line of bounded length.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace roulette::chaos::inline base {

// The program, and a mask for its arguments.
[[nodiscard]] std::string quoted_command(const std::vector<std::string>& command);
// A mask for the last `lines` lines, joined by " | ".
[[nodiscard]] std::string quoted_output(const std::string& text, std::size_t lines);
// The same of the file `log` from byte `offset` on; empty where it has nothing there.
[[nodiscard]] std::string quoted_log(const std::string& log, std::uintmax_t offset);

}  // namespace roulette::chaos::inline base
