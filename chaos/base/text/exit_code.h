// The exit codes of `roulette`, and how an error becomes one.
#pragma once

#include "common/base/result.h"

namespace roulette::chaos::inline base {

inline constexpr int kExitPass = 0;
inline constexpr int kExitFail = 1;
inline constexpr int kExitInconclusive = 2;
inline constexpr int kExitUsage = 64;
inline constexpr int kExitInternal = 70;

// "error: message" on stderr, and the exit code of its kind.
[[nodiscard]] int report_error(const Error& error);
// A report that nobody got is no pass: the disk may be full, the pipe closed.
[[nodiscard]] int checked_exit_code(int code);

[[nodiscard]] inline Error usage_error(const std::string& what) {
  return Error{ErrorKind::Usage, what};
}

}  // namespace roulette::chaos::inline base
