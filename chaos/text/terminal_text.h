// Keeps text from files, flags and services from acting on a terminal.
//
// Control characters, escape sequences and bidirectional overrides are printed as "\u001b". Inside
// a JSON string this notation means the same character, so JSON output keeps its value. The
// filter also applies to pipes and files, because logs are read on terminals later.
#pragma once

#include <string>
#include <string_view>

namespace roulette::chaos {

// From here on, stdout, stderr, std::cout and std::cerr are filtered. Call it first in main().
// Line ends and tabs pass. So does "\r\033[K" (erase the status line), but only at the start of
// one stdio call on a stderr that is a terminal. Child processes are not filtered.
void filter_terminal_output();

// For text that must stay within one line: line ends and bytes that are not UTF-8 are escaped too.
[[nodiscard]] std::string visible_line(std::string_view text);

}  // namespace roulette::chaos
