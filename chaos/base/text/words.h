// Names and words in ASCII, beyond common/base/strings.h.
#pragma once

#include <algorithm>
#include <cctype>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/strings.h"

namespace roulette::chaos::inline base {

[[nodiscard]] inline bool is_alphanumeric(char c) {
  return std::isalnum(static_cast<unsigned char>(c)) != 0;
}

// Not empty, and made of letters, digits and `others`.
[[nodiscard]] inline bool is_word_of(std::string_view text, std::string_view others) {
  return !text.empty() && std::all_of(text.begin(), text.end(), [&](char c) {
    return is_alphanumeric(c) || others.find(c) != std::string_view::npos;
  });
}

// "apikey" of "API-Key" and of "api_key".
[[nodiscard]] inline std::string folded_name(std::string_view name) {
  std::string out = lower_case(name);
  std::erase_if(out, [](char c) { return !is_alphanumeric(c); });
  return out;
}

// `*` stands for any text, everything else for itself.
[[nodiscard]] inline bool glob_match(std::string_view pattern, std::string_view text) {
  if (pattern.empty()) return text.empty();
  if (pattern[0] == '*') {
    for (std::size_t skip = 0; skip <= text.size(); ++skip) {
      if (glob_match(pattern.substr(1), text.substr(skip))) return true;
    }
    return false;
  }
  return !text.empty() && pattern[0] == text[0] && glob_match(pattern.substr(1), text.substr(1));
}

// A separator at the very end begins no further piece.
[[nodiscard]] inline std::vector<std::string> split_at(std::string_view text, char separator) {
  std::vector<std::string> out;
  for (std::size_t from = 0; from < text.size(); from += out.back().size() + 1)
    out.emplace_back(text.substr(from, text.find(separator, from) - from));
  return out;
}

}  // namespace roulette::chaos::inline base
