// How long a disk takes to make a small write durable.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace roulette::chaos::inline base {

// The median of 50 small overwrites with fdatasync in `folder`. Nothing if it cannot be written.
[[nodiscard]] std::optional<std::int64_t> fdatasync_p50_us(const std::string& folder);

}  // namespace roulette::chaos::inline base
