// The signatures in the blocks of the earlier runs of an exploration or a canary.
//
// Invariant: a run's file appears whole or not at all. Nothing is judged here: a signature whose
// nonce this run's blocks use again is copied into its records, for the judge.
#pragma once

#include <filesystem>
#include <string>

#include "chaos/workload/payments/judge/payment_records.h"
#include "common/base/result.h"

namespace roulette::chaos::workload::payments {

// Fills the earlier signatures of `facts`, and keeps those of `chain` for later runs. `run` is the
// name of this run's folder. A block that does not parse is an error.
[[nodiscard]] Status compare_series_nonces(const std::filesystem::path& series,
                                           const std::string& run, const RecordedChain& chain,
                                           NodeFacts& facts);

}  // namespace roulette::chaos::workload::payments
