// The ways in which a stored file can lose content, by their names in a PartLine.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace roulette::chaos::record {

enum class ContentLoss : std::uint8_t { Removed, Emptied, Shortened, Overwritten };

[[nodiscard]] constexpr std::string_view loss_name(ContentLoss loss) {
  constexpr std::array<std::string_view, 4> kNames{"removed", "emptied", "shortened",
                                                   "overwritten"};
  return kNames.at(static_cast<std::size_t>(loss));
}

}  // namespace roulette::chaos::record
