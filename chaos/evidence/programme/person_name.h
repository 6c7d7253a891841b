// Whether two texts name the same person.
//
// Names are compared after Unicode normalisation (NFKC) and case folding, without invisible
// characters, punctuation, word order and anything in brackets. A text may hold several names.
// A doubtful match counts as a match, because a missed one would present a test as independent.
// Letters of different scripts that only look alike are not matched.
#pragma once

#include <string>

namespace roulette::chaos::evidence::programme {

[[nodiscard]] bool share_a_person(const std::string& a, const std::string& b);

// Whether `name` has every word of a name in an audit log: "ana" is short for "Ana Example".
[[nodiscard]] bool is_short_for(const std::string& log_name, const std::string& name);

// Nothing but white space and invisible characters.
[[nodiscard]] bool is_blank_name(const std::string& text);

}  // namespace roulette::chaos::evidence::programme
