// A text as one field of a CSV file (RFC 4180).
//
// Invariant: a spreadsheet takes no part of it for a formula, also where it splits lines at
// semicolons or tabs. An apostrophe stands before each place where one could begin.
#pragma once

#include <string>
#include <string_view>

namespace roulette::chaos::inline base {

[[nodiscard]] std::string csv_field(std::string_view text);

}  // namespace roulette::chaos::inline base
