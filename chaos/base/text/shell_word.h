// A word as a person pastes it into a shell: quoted where the shell would read it otherwise.
//
// Invariant: the shell gives back the word, whatever it holds; plain words stay as they are.
#pragma once

#include <string>
#include <string_view>

namespace roulette::chaos::inline base {

[[nodiscard]] inline std::string shell_word(const std::string& word) {
  constexpr std::string_view kPlain =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_./:=@%+,-";
  if (!word.empty() && word.find_first_not_of(kPlain) == std::string::npos) return word;
  std::string out = "'";
  for (const char c : word) out += c == '\'' ? "'\\''" : std::string(1, c);
  return out + "'";
}

}  // namespace roulette::chaos::inline base
