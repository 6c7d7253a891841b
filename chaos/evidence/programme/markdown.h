// Texts of people and records inside Markdown.
//
// Invariant: what is written here is shown as it was typed: no link, no image, no HTML, no heading,
// no table cell begins or ends in it (CommonMark, and GitHub's tables and bare addresses).
#pragma once

#include <string>
#include <string_view>

namespace roulette::chaos::evidence::programme {

[[nodiscard]] std::string markdown_text(std::string_view text);
// For a line of code between fences: no fence can stand in it.
[[nodiscard]] std::string yaml_text(std::string_view raw);

}  // namespace roulette::chaos::evidence::programme
