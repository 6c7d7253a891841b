// Signers that lost everything and got new shares (`recover: {how: renewed}`), or lost their share
// and have it again from a backup (`restored`): whether they were gone, came back, and sign.
//
// Invariant: only a signature that the ledger applied, with a share released since the return and
// a record of it in the signer's journal, shows that a signer is back. After a renewal the share
// must be of the new epoch; after a restore the tool's log must have the loss and the return. A
// signer that did not come back, came back with what it had lost, or was asked in vain fails the
// run.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "chaos/cluster/judge/history.h"
#include "chaos/judge/verdict.h"

namespace roulette::chaos::cluster {

void weigh_restores(const History& history, judge::Reasons& reasons);

// The epoch that a signer's shares are of from its restart on: it went over to it
// (docs/reference/records.md, `renewal`). 0 before any renewal, also for who has no shares.
[[nodiscard]] std::uint64_t epoch_at(const History& history, const std::string& process,
                                     std::int64_t t_us);

// Whether this signer's restoration began then (`restarted_us` of its fault).
[[nodiscard]] bool renewed_at(const History& history, const std::string& signer,
                              std::int64_t restarted_us);

// For the run's one line: "signer-1 lost everything and signed 40 payments since"; empty where no
// fault took everything.
[[nodiscard]] std::string describe_restores(const History& history);

// What is missing to prove a restore; nothing for a proven one, and for a fault of another kind.
[[nodiscard]] std::optional<judge::Finding> unrestored_share(const History& history,
                                                             const judge::FaultRecord& fault);

void weigh_lost_shares(const History& history, judge::Reasons& reasons);

// For the run's one line: "5 signers lost their shares at once and sign again"; empty where no
// fault took one.
[[nodiscard]] std::string describe_lost_shares(const History& history);

}  // namespace roulette::chaos::cluster
