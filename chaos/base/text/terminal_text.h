// Keeps text from files, flags and services from acting on a terminal.
//
// Control characters, escape sequences and bidirectional overrides are printed as "\u001b". Inside
// a JSON string this notation means the same character, so JSON output keeps its value. The
// filter also applies to pipes and files, because logs are read on terminals later.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace roulette::chaos::inline base {

struct Character {
  std::string_view bytes;
  std::uint32_t code = 0;  // the byte itself where it is not valid UTF-8
  bool valid = false;
  // C0, DEL and C1.
  [[nodiscard]] bool is_control() const { return code < 0x20 || (code >= 0x7f && code <= 0x9f); }
  // Those; the characters with the Unicode property Bidi_Control; U+2028 and U+2029.
  [[nodiscard]] bool acts_on_terminal() const {
    return is_control() || code == 0x61c || code == 0x200e || code == 0x200f ||
           (code >= 0x2028 && code <= 0x202e) || (code >= 0x2066 && code <= 0x2069);
  }
};
// Removes the first character from `text`, which is not empty.
[[nodiscard]] Character take_character(std::string_view& text);

// From here on, stdout, stderr, std::cout and std::cerr are filtered. Call it first in main().
// Line ends and tabs pass. So does "\r\033[K" (erase the status line), but only at the start of
// one stdio call on a stderr that is a terminal. Child processes are not filtered.
void filter_terminal_output();

// For text that must stay within one line: line ends and bytes that are not UTF-8 are escaped too.
[[nodiscard]] std::string visible_line(std::string_view text);
// For pages and tables: only the embeddings, overrides and isolates of Unicode's bidirectional
// algorithm are escaped, because they can reorder the text around them.
[[nodiscard]] std::string without_direction_overrides(std::string_view text);

}  // namespace roulette::chaos::inline base
