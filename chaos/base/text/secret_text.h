// Keeps likely secrets off the terminal, and out of the files that `discover` and `import` draft.
//
// It guesses by names, so nothing that leaves this machine may rely on it: see masks.h.
//
// Invariant: secrets are removed before a text is shortened, so no part of one is left at the cut.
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

// For our own messages. Hides the user and password of every URL, and the values of its query.
[[nodiscard]] std::string without_url_secrets(std::string_view text);
// Also hides "user:password@host", and the value of "NAME=VALUE" where names_a_secret().
[[nodiscard]] std::string safe_message(std::string_view text);
// Also hides the values of this process's variables that have such a name, and what follows
// "--password" and the like in `text` or in `arguments`.
[[nodiscard]] std::string safe_output(const std::string& text, const std::string& arguments);
// With "***" for each of `known`: one line of valid UTF-8 without control characters, which is
// at most kMaxQuotedBytes long.
[[nodiscard]] std::string quoted_line(std::string text, std::vector<std::string> known = {});

}  // namespace roulette::chaos::inline base
