// Makes each group of a UUID look like an id.
//
// In a file's name, a word with several digits is taken for an id. A group can have fewer, as in
// "beef", and would then look like a lasting part of the name.
#pragma once

#include <algorithm>
#include <cctype>
#include <string>
#include <string_view>

namespace roulette::chaos::inline base {

// Puts two digits before each group of a UUID. Different UUIDs still differ.
[[nodiscard]] inline std::string with_padded_uuids(std::string_view path) {
  constexpr std::string_view kUuid = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx";
  const auto fits = [](unsigned char c, char shape) {
    return shape == '-' ? c == '-' : std::isxdigit(c) != 0;
  };
  std::string out;
  while (const auto uuid = std::ranges::search(path, kUuid, fits)) {
    out.append(path.begin(), uuid.begin()).append("00");
    for (const char c : uuid) out += c == '-' ? "-00" : std::string(1, c);
    path = {uuid.end(), path.end()};
  }
  return out.append(path);
}

}  // namespace roulette::chaos::inline base
