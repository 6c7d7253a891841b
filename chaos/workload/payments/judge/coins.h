// Where the coins of the service went, other than to its orders: change, strangers and fees.
//
// The service's transactions are those that pay an order, spend from its wallet, or spend the
// change of such a transaction. All others are of other users of the node.
// Invariant: only what the file names can be violated. Otherwise a transaction is compared with
// those before the first fault and in the first run of its series, and one that differs leaves a
// doubt.
#pragma once

#include <cstdint>
#include <optional>

#include "chaos/judge/claim.h"
#include "chaos/workload/payments/judge/who_was_paid.h"

namespace roulette::chaos::workload::payments {

struct CoinAccount {
  judge::Claim outputs, fees;
  std::int64_t stray_sat = 0;  // in the outputs that are violations
  std::string stray = {};      // the same in words; of a listed chain, "2 transfers"
};

// Lists the first transaction with each kind of doubt, and counts the others.
void doubt_once(judge::Claim& claim, judge::Finding doubt);

// Of payments whose judgement has accounts, so that their blocks are one chain.
[[nodiscard]] CoinAccount judge_coins(const Payments& payments, const Terms& terms);

// What later runs of a series are compared with. Nothing if the blocks pay no order.
[[nodiscard]] std::optional<UsualCoins> usual_coins(const Payments& payments);

}  // namespace roulette::chaos::workload::payments
