// Passwords and tokens in text: finding them, and hiding them before text is shown or stored.
//
// Invariant: secrets are removed before a text is shortened, so no part of one is left at the cut.
// A secret that is not in `known` and has no recognisable name or form is not found. Code that
// handles text which is likely to be a secret (a header, an argument) must not show it at all.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace roulette::chaos::inline base {

inline constexpr std::string_view kHidden = "***";
inline constexpr std::size_t kMaxQuotedBytes = 200;

// "password", "rpcPassword", "X-Api-Key", "access_token"; not "password_file".
[[nodiscard]] bool is_secret_name(std::string_view name);
// Those, and any other name that may hold one: "--wallet-key". To hide text, never to refuse it.
[[nodiscard]] bool names_a_secret(std::string_view name);
// Whether this value, under this name, is very likely a secret itself: not a path, a $VARIABLE or a
// {placeholder} that refers to one, and not a short word such as `token: BTC`.
[[nodiscard]] bool is_written_secret(std::string_view name, std::string_view value);
// The same for the values in a URL or a command line.
[[nodiscard]] bool has_written_secret(std::string_view text);
// The values in `text` that follow the name of a secret, and the passwords of its URLs.
[[nodiscard]] std::vector<std::string> named_secrets(std::string_view text);

// With "***" for each of `known`, for named_secrets(), and for tokens of a well-known form.
[[nodiscard]] std::string without_secrets(std::string text, std::vector<std::string> known = {});
// For our own messages. Hides the user and password of every URL, and the values of its query.
[[nodiscard]] std::string without_url_secrets(std::string_view text);
// Also hides "user:password@host", and the value of "NAME=VALUE" where names_a_secret().
[[nodiscard]] std::string safe_message(std::string_view text);
// For records and terminals: without secrets, one line of valid UTF-8 without control characters,
// at most kMaxQuotedBytes long.
[[nodiscard]] std::string quoted_line(std::string text, std::vector<std::string> known = {});

}  // namespace roulette::chaos::inline base
