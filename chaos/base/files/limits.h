// The bounds of reading and writing large files.
#pragma once

#include <cstddef>
#include <cstdint>

namespace roulette::chaos::inline base::files {

inline constexpr std::size_t kPieceBytes = std::size_t{128} << 10;
inline constexpr std::size_t kMaxTemporaryPaths = 64;  // that a signal removes

// What a file of `stored` bytes may expand to. Real records expand 3 to 10 times.
[[nodiscard]] constexpr std::uint64_t max_expanded_bytes(std::uint64_t stored) {
  return (std::uint64_t{64} << 20) + 100 * stored;
}
inline constexpr char kExpandsTooFar[] = "it expands to more than 100 times its size plus 64 MiB";

}  // namespace roulette::chaos::inline base::files
