// Small string operations that many modules need. They work on ASCII and ignore the locale.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

namespace roulette {

// `to_text` of each item, with `separator` between them. Empty items at the start are skipped.
template <class Range, class ToText = std::identity>
[[nodiscard]] std::string joined(const Range& items, std::string_view separator,
                                 ToText to_text = {}) {
  std::string out;
  for (const auto& item : items) {
    if (!out.empty()) out += separator;
    out += std::invoke(to_text, item);
  }
  return out;
}

// printf into a string of whatever length it needs.
[[nodiscard, gnu::format(printf, 1, 2)]] std::string formatted(const char* format, ...);

// "1 payment", "2 payments".
[[nodiscard]] std::string counted(std::uint64_t count, const std::string& noun);

[[nodiscard]] std::string lower_case(std::string_view text);

// False for an empty text.
[[nodiscard]] inline bool consists_of(std::string_view text, std::string_view characters) {
  return !text.empty() && text.find_first_not_of(characters) == std::string_view::npos;
}

}  // namespace roulette
