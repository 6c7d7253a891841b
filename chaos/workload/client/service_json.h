// JSON that a user's service or driver wrote, in whatever language.
//
// Invariant: no integer loses a digit. Go, Python and Java write ids and the numbers of a
// signature as integers of any size, which the parser would round to a double.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "common/json/json.h"

namespace roulette::chaos::workload {

// As parse_shallow(), but an integer of more than 64 bits becomes a string of its digits.
[[nodiscard]] json parse_service_json(std::string_view text);
// A string, or the digits of a whole number. That may be written as 7.0 while a double holds it
// exactly. Nothing for any other value.
[[nodiscard]] std::optional<std::string> id_text(const json& value);

}  // namespace roulette::chaos::workload
