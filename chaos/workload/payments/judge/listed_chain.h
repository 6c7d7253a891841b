// The checks of a chain that a driver has read: whether its answers agree with each other and with
// the taps, and where the wallet's coins went.
//
// Invariant: the records cannot show that a driver is truthful, only that it contradicts itself or
// a tap. A contradiction never becomes a pass, and is never blamed on the service.
#pragma once

#include <optional>
#include <string>

#include "chaos/judge/claim.h"
#include "chaos/workload/payments/judge/coins.h"
#include "chaos/workload/payments/judge/system_records.h"

namespace roulette::chaos::workload::payments {

// Why the listing cannot show who was paid: its blocks are not one chain, or an order's balance is
// not the sum of its transfers.
[[nodiscard]] std::optional<judge::Finding> listing_defect(const Payments& payments);

// The rest is for a listing without such a defect.

[[nodiscard]] judge::Claim chain_read_claim(const SystemHistory& history);
// "anvil-31337 as read by the driver evm_chain.py (sha256:1f0c5e2a9b7d)"
[[nodiscard]] std::string chain_reader_words(const DriverLine& driver);

// As judge_coins(). There is no change, so every other transfer from the wallet needs a purpose.
[[nodiscard]] CoinAccount judge_transfers(const Payments& payments, const Terms& terms);

}  // namespace roulette::chaos::workload::payments
