// Finds bitcoind, and says whether it is new enough.
//
// Invariant: a node that the coordinator would refuse at its start is known before one is started.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.h"

namespace roulette::chaos::inline base::regtest {

using NodeVersion = std::array<int, 3>;
inline constexpr NodeVersion kOldestNode{0, 21, 1};  // spends taproot outputs
// An older node also listens on one fixed port for Tor, whatever its configuration.
inline constexpr NodeVersion kOldestOfTwoNodes{28, 0, 0};

// Of "Bitcoin Core version v0.21.1.0", "Bitcoin Core daemon version v28.1.0".
[[nodiscard]] std::optional<NodeVersion> read_node_version(std::string_view line);
[[nodiscard]] std::string node_version_text(const NodeVersion& version);

// Its words. `configured` is the value of --bitcoind, or empty.
[[nodiscard]] Result<std::vector<std::string>> find_bitcoind(const std::string& configured);
// Those words, with the flag that gives Bitcoin Knots the relay policy of Bitcoin Core.
[[nodiscard]] std::vector<std::string> with_core_policy(std::vector<std::string> bitcoind);
// Preflight if that bitcoind is missing or too old.
[[nodiscard]] Status check_node_version(const std::string& configured);

}  // namespace roulette::chaos::inline base::regtest
