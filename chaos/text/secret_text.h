// Passwords and tokens in text: finding them by the name before them, and quoting text without
// them.
//
// Invariant: secrets are removed before a text is shortened, so no part of one is left at the cut.
// A secret that is not in `known` and has no recognisable name or form is not found.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace roulette::chaos {

inline constexpr std::size_t kMaxQuotedBytes = 200;

// "password", "rpcPassword", "X-Api-Key", "access_token"; not "password_file".
[[nodiscard]] bool is_secret_name(std::string_view name);
// Whether this value, under this name, is very likely a secret itself: not a path, a $VARIABLE or a
// {placeholder} that refers to one, and not a short word such as `token: BTC`.
[[nodiscard]] bool is_written_secret(std::string_view name, std::string_view value);
// The same for the values in a URL or a command line.
[[nodiscard]] bool has_written_secret(std::string_view text);
// The values in `text` that follow the name of a secret, and the passwords of its URLs.
[[nodiscard]] std::vector<std::string> named_secrets(std::string_view text);

// With "***" for each of `known`, for named_secrets(), and for tokens of a well-known form.
[[nodiscard]] std::string without_secrets(std::string text, std::vector<std::string> known = {});
// For records and terminals: without secrets, one line of valid UTF-8 without control characters,
// at most kMaxQuotedBytes long.
[[nodiscard]] std::string quoted_line(std::string text, std::vector<std::string> known = {});

}  // namespace roulette::chaos
