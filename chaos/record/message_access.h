// What a message at a tap does to the state of its server, as far as its protocol shows that. An
// answer has the access of its request.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace roulette::chaos::record {

// A message with several statements has the greatest of theirs.
enum class Access : std::uint8_t {
  Reads,
  ReadsInTransaction,
  Uncommitted,  // a write within an open transaction
  Unknown,      // it counts as a write
  Writes,       // to a database, outside a transaction
  Commits,
};

inline constexpr std::array<std::string_view, 6> kAccessNames{
    "reads", "reads-in-transaction", "uncommitted", "", "writes", "commits"};

[[nodiscard]] inline std::string_view access_name(Access access) {
  return kAccessNames.at(static_cast<std::size_t>(access));
}

[[nodiscard]] inline Access access_named(std::string_view name) {
  const auto* found = std::ranges::find(kAccessNames, name);
  return found == kAccessNames.end() ? Access::Unknown
                                     : static_cast<Access>(found - kAccessNames.begin());
}

// Whether a crash of its sender leaves another state after it than before it.
[[nodiscard]] inline bool changes_state(Access access) {
  return access >= Access::Unknown;
}

[[nodiscard]] inline bool is_in_transaction(Access access) {
  return access == Access::ReadsInTransaction || access == Access::Uncommitted;
}

}  // namespace roulette::chaos::record
