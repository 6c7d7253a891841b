// What the transactions of the service looked like when an exploration or a canary began.
//
// Invariant: the first run that pays an order writes the one file, whole or not at all. Nothing is
// judged here: later runs copy it into their records, for the judge.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "chaos/workload/payments/judge/payment_records.h"
#include "common/base/result.h"

namespace roulette::chaos::workload::payments {

// Fills `facts.usual`, or else keeps that of this run. `run` is the name of this run's folder.
[[nodiscard]] Status share_usual_coins(const std::filesystem::path& series, const std::string& run,
                                       const std::vector<Order>& orders, const RecordedChain& chain,
                                       NodeFacts& facts);

}  // namespace roulette::chaos::workload::payments
