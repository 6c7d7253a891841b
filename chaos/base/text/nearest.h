// The word that somebody meant who typed one that is not known.
//
// Invariant: a suggestion is one of the known words and close to what was typed; where none is
// close there is none. It never acts on a guess: the caller refuses and names it.
#pragma once

#include <optional>
#include <string>
#include <vector>

namespace roulette::chaos::inline base {

// Close: a third of the letters at most are missing, too many, wrong or swapped with the next one,
// or one is the beginning of the other.
[[nodiscard]] std::optional<std::string> nearest_word(const std::string& typed,
                                                      const std::vector<std::string>& known);

// Damerau and Levenshtein, each letter swapped once at most.
[[nodiscard]] std::size_t edits_between(const std::string& a, const std::string& b);

}  // namespace roulette::chaos::inline base
