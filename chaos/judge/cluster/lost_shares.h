// Signers that lost their shares and have them again from backups (`recover: {how: restored}`):
// whether they were gone, came back, and sign.
//
// Invariant: such a fault counts only when the tool's log has the loss and the return, and the
// ledger applied a signature with a share that this signer released since it was back, behind a
// record of its journal. One that did not come back, or was asked in vain, fails the run.
#pragma once

#include <string>

#include "chaos/judge/cluster/history.h"
#include "chaos/judge/verdict.h"

namespace roulette::check {

// What is missing to prove it; nothing for a proven one, and for a fault of another kind.
[[nodiscard]] std::optional<Finding> unrestored_share(const History& history,
                                                      const FaultRecord& fault);

void weigh_lost_shares(const History& history, Reasons& reasons);

// For the run's one line: "5 signers lost their shares at once and sign again"; empty where no
// fault took one.
[[nodiscard]] std::string told_of_lost_shares(const History& history);

}  // namespace roulette::check
