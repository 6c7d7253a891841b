// Removes credentials from text before it is shown or written to a file.
//
// These functions recognise common shapes only. Code that handles text which is likely to be a
// secret (a header, a command's argument) must not show that text at all.
#pragma once

#include <string>
#include <string_view>

namespace roulette::chaos {

inline constexpr std::string_view kHidden = "***";

// Whether a flag, variable or parameter of this name usually holds a secret: "--rpcpassword".
[[nodiscard]] bool names_a_secret(std::string_view name);

// Hides the user and password of every URL, and the values of its query.
[[nodiscard]] std::string without_url_secrets(std::string_view text);

// Also hides "user:password@host", and the value of "NAME=VALUE" where the name is a secret's.
[[nodiscard]] std::string safe_message(std::string_view text);

}  // namespace roulette::chaos
