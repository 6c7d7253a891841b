// Which bitcoind is new enough, by the words with which it tells its version.
//
// Invariant: a node that the coordinator would refuse at its start is known before one is started.
#pragma once

#include <array>
#include <charconv>
#include <optional>
#include <string>
#include <string_view>

namespace roulette::chaos::cluster {

using NodeVersion = std::array<int, 3>;
inline constexpr NodeVersion kOldestNode{0, 21, 1};  // spends taproot outputs
// Before, each also listened at one fixed port for Tor, whatever it was told.
inline constexpr NodeVersion kOldestOfTwoNodes{28, 0, 0};

// Of "Bitcoin Core version v0.21.1.0", "Bitcoin Core daemon version v28.1.0".
[[nodiscard]] inline std::optional<NodeVersion> read_node_version(std::string_view line) {
  constexpr std::string_view kBefore = "version v";
  const auto at = line.find(kBefore);
  if (at == std::string_view::npos) return std::nullopt;
  line.remove_prefix(at + kBefore.size());
  NodeVersion out{};
  for (int& number : out) {
    const auto [end, error] = std::from_chars(line.data(), line.data() + line.size(), number);
    if (error != std::errc() || number < 0) return std::nullopt;
    line.remove_prefix(static_cast<std::size_t>(end - line.data()));
    if (!line.starts_with('.')) break;
    line.remove_prefix(1);
  }
  return out;
}

[[nodiscard]] inline std::string node_version_text(const NodeVersion& version) {
  return std::to_string(version[0]) + "." + std::to_string(version[1]) +
         (version[2] == 0 ? "" : "." + std::to_string(version[2]));
}

}  // namespace roulette::chaos::cluster
