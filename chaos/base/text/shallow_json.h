// Parses JSON that another program wrote. nlohmann_json copies, compares and prints a value
// recursively, so a deeply nested one would exhaust the stack.
//
// The depth is not checked in the parser's callback: with a callback, the parser scans a list again
// after each object in it.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace roulette::chaos::inline base {

inline constexpr std::size_t kMaxJsonDepth = 64;

// Of a text that need not be valid. A parsed value takes up to 130 bytes, however short its text.
struct JsonSize {
  std::size_t depth = 0, values = 1;  // an empty array or object counts twice
};

[[nodiscard]] inline JsonSize json_size(std::string_view json_text) {
  JsonSize out;
  std::size_t depth = 0;
  bool in_string = false;
  for (std::size_t i = 0; i < json_text.size(); ++i) {
    const char c = json_text[i];
    if (c == '\\') ++i;
    if (c == '"') in_string = !in_string;
    if (in_string) continue;
    if ((c == ']' || c == '}') && depth > 0) --depth;
    if ((c == '[' || c == '{') && ++depth > out.depth) out.depth = depth;
    if (c == '[' || c == '{' || c == ',') ++out.values;
  }
  return out;
}

[[nodiscard]] inline bool is_nested_too_deeply(std::string_view json_text) {
  return json_size(json_text).depth > kMaxJsonDepth;
}

// A discarded value if the text is not JSON or has more than kMaxJsonDepth levels.
template <class Json>
[[nodiscard]] Json parse_shallow(std::string_view text) {
  if (is_nested_too_deeply(text)) return Json(Json::value_t::discarded);
  return Json::parse(text, nullptr, false);
}

// For an error message, when parse_shallow() has not returned an object.
[[nodiscard]] inline std::string why_not_an_object(std::string_view text) {
  if (!is_nested_too_deeply(text)) return "not a JSON object";
  return "nested more than " + std::to_string(kMaxJsonDepth) + " levels deep";
}

}  // namespace roulette::chaos::inline base
