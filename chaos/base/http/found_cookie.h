// The credentials of a node that a run has found by itself, in place of a file with them.
//
// Invariant: they exist only in the memory of this process, and only during a run. Any thread.
#pragma once

#include <string>

namespace roulette::chaos::inline base {

// As the path of a cookie, it stands for them.
inline constexpr char kFoundCookie[] = "(found)";

// "user:password"; empty: there are none.
void set_found_cookie(std::string credentials);
[[nodiscard]] std::string found_cookie();

}  // namespace roulette::chaos::inline base
