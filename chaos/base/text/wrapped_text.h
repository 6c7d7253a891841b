// Breaks lines at spaces, for help texts and for a terminal.
//
// Invariant: no word is cut, so a path or a hash that is too long gets a line of its own.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

namespace roulette::chaos::inline base {

// `text` after `head`, with every line of it starting at column `indent` and ending with a line
// end.
[[nodiscard]] std::string wrapped_text(std::string head, const std::string& text,
                                       std::size_t indent, std::size_t columns);
// Nothing if stderr is not a terminal.
[[nodiscard]] std::optional<std::size_t> stderr_columns();

}  // namespace roulette::chaos::inline base
