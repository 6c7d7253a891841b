// The classes of error with which a tap can answer a message. Each protocol has its own errors in
// them (chaos/tap/error_answers.h).
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace roulette::chaos::record {

enum class TapError : std::uint8_t {
  Unavailable,  // the server does not serve now; in place of an answer: a gateway has given up
  Abort,        // the database rolls back what this request would have committed
  Rejection,    // the node does not accept the transaction that this request broadcasts
};

// In records, and on a tap's control channel.
[[nodiscard]] inline std::string tap_error_name(TapError error) {
  constexpr std::array kNames{"unavailable", "abort", "rejection"};
  return kNames.at(static_cast<std::size_t>(error));
}

[[nodiscard]] inline bool lists_error(const std::vector<std::string>& names, TapError error) {
  return std::ranges::find(names, tap_error_name(error)) != names.end();
}

}  // namespace roulette::chaos::record
