// The first coins of the built-in cluster's wallet, mined on its regtest node.
#pragma once

#include <cstdint>
#include <string>

#include "chaos/base/regtest/node.h"
#include "common/base/bytes.h"
#include "common/base/entropy.h"

namespace roulette::chaos::cluster {

// What the launcher mined and paid to the wallet.
struct Funding {
  std::string miner_address;   // steady mining pays to it
  std::int64_t total_sat = 0;  // of all outputs to the wallet
};

// Mines to a key of its own, fans out `coins` outputs of 500,000 to 1,800,000 sat to the wallet's
// script, mines them `depth` blocks deep and flushes.
[[nodiscard]] Result<Funding> fund_wallet(regtest::Node& node, ByteSpan wallet_script,
                                          std::size_t coins, std::uint32_t depth,
                                          EntropySource& entropy);

}  // namespace roulette::chaos::cluster
