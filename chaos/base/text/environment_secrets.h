// The secrets in environment variables: this process's own, and those of the parts that it has
// seen. One part may print another's secret, so they are hidden in all that this process quotes.
//
// Invariants: a secret is kept, in memory only, until the process ends. Each line of a value is a
// secret by itself, because output is quoted by the line. Any thread may call these functions.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace roulette::chaos::inline base {

inline constexpr std::size_t kShortestSecret = 4;  // a shorter value would match ordinary words

// `environment`: "NAME=VALUE" for each variable.
void remember_secrets_of(const std::vector<std::string>& environment);
// A text that the judge looks for in errors. The records state it, so a value that occurs in it is
// no secret.
void keep_readable(const std::string& text);
// Whether the bytes of `text` from `begin` up to `end` all lie in one occurrence of such a text.
[[nodiscard]] bool is_kept_readable(std::string_view text, std::size_t begin, std::size_t end);
// `known` and all those secrets, for without_secrets() or quoted_line().
[[nodiscard]] std::vector<std::string> with_environment_secrets(std::vector<std::string> known);

}  // namespace roulette::chaos::inline base
