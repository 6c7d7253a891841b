// The checks of a chain that a driver has read: whether its answers agree with each other and with
// the taps.
//
// Invariant: the records cannot show that a driver is truthful, only that it contradicts itself or
// a tap. A contradiction never becomes a pass, and is never blamed on the service.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "chaos/judge/claim.h"
#include "chaos/workload/payments/judge/system_records.h"

namespace roulette::chaos::workload::payments {

// Why the listing cannot show who was paid: its blocks are not one chain, or an order's balance is
// not the sum of its transfers.
[[nodiscard]] std::optional<judge::Finding> listing_defect(const Payments& payments);

// The rest is for a listing without such a defect.

[[nodiscard]] judge::Claim chain_read_claim(const SystemHistory& history);
// "anvil-31337 as read by the driver evm_chain.py (sha256:1f0c5e2a9b7d)"
[[nodiscard]] std::string chain_reader_words(const DriverLine& driver);

// The accounts of the named wallet whose balance the blocks do not explain.
[[nodiscard]] std::set<std::string> unbalanced_wallet(const ChainListing& listing);

}  // namespace roulette::chaos::workload::payments
