// A signature, or one of its two numbers, as the JSON encoders of the usual languages write it.
//
// Invariant: only the shape is read here. read_signature.h decides what the texts mean.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "common/json/json.h"

namespace roulette::chaos::inline base::signature {

// A string as it is, and a list of bytes as hex. Empty for anything else.
[[nodiscard]] std::string text_of_bytes(const json& value);
// Those, an integer, and an object that holds one number or a point, of which x counts.
[[nodiscard]] std::string text_of_number(const json& value);
// r and s of an object with these members, or of a list [r, s] or [r, s, v].
[[nodiscard]] std::optional<std::pair<std::string, std::string>> texts_of_pair(const json& value);
// The third value of those, by any of its usual names. Null if there is none.
[[nodiscard]] const json* recovery_id_member(const json& value);

}  // namespace roulette::chaos::inline base::signature
