// Output and command lines of users' programs, made safe to quote in an error message.
//
// Invariant: the result is one line of bounded length without control characters. Secrets are
// recognised by their usual shapes and by the names beside them; a secret that looks like an
// ordinary word, and has no such name in the text, the command or the environment, is not.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace roulette::chaos::inline base {

// The words joined by spaces, with *** in place of secrets.
[[nodiscard]] std::string quoted_command(const std::vector<std::string>& command);
// The last `lines` lines that `command` wrote, joined by " | ".
[[nodiscard]] std::string quoted_output(const std::string& text, std::size_t lines,
                                        const std::vector<std::string>& command);
// The same of the file `log` from byte `offset` on; empty where it has nothing there.
[[nodiscard]] std::string quoted_log(const std::string& log, std::uintmax_t offset,
                                     const std::vector<std::string>& command);

}  // namespace roulette::chaos::inline base
