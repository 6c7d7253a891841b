// Signers that lost everything and came back (`recover: {how: renewed}`): whether they sign again,
// and nobody with what was lost.
//
// Invariant: only a signature that the ledger applied, with a share of the new epoch and a record
// in the journal that was founded for it, shows that a signer is back. One that did not come back,
// or did with what it had, fails the run.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "chaos/judge/cluster/history.h"
#include "chaos/judge/verdict.h"

namespace roulette::check {

void weigh_restores(const History& history, Reasons& reasons);

// The epoch that a signer's shares are of from its restart on: it went over to it (docs/RECORDS.md,
// `renewal`). 0 before any renewal, also for who has no shares.
[[nodiscard]] std::uint64_t epoch_at(const History& history, const std::string& process,
                                     std::int64_t t_us);

// Whether this signer's restoration began then (`restarted_us` of its fault).
[[nodiscard]] bool renewed_at(const History& history, const std::string& signer,
                              std::int64_t restarted_us);

// For the run's one line: "signer-1 lost everything and signed 40 payments since"; empty where no
// fault took everything.
[[nodiscard]] std::string told_of_restores(const History& history);

}  // namespace roulette::check
