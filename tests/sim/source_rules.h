// The rules by which a machine refuses, read from its source.
//
// Invariant: a rule's name is what its machine says when it refuses: the string literals of the
// call, with '*' for what stands between them, or, where there are none, the last argument itself.
// So a rule that is added has a name that no table knows yet. Reads the tree's own style only.
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

namespace roulette::chaos {

// Of what begins with one of `openings` ("denied(", "CloseConnection{") in these files of the tree.
// Definitions are none, nor what says that a command was applied.
[[nodiscard]] std::vector<std::string> rules_in(std::initializer_list<const char*> files,
                                                std::initializer_list<std::string_view> openings);
// The literal right behind each of these beginnings.
[[nodiscard]] std::vector<std::string> words_after(
    const char* file, std::initializer_list<std::string_view> beginnings);

// Whether `said` holds the pieces of the rule, in their order.
[[nodiscard]] bool says(std::string_view rule, std::string_view said);

}  // namespace roulette::chaos
