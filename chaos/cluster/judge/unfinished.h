// Whether withdrawals that the run left unfinished are stuck, or were only waiting for their turn.
//
// Invariant: a caller that excuses a withdrawal for this reason also reports the doubt, or relies
// on no-partial-transaction, which always does.
#pragma once

#include <optional>

#include "chaos/cluster/judge/history.h"

namespace roulette::chaos::cluster {

// A doubt if the run stopped waiting while the cluster was still signing or the machine stalled.
// Nothing if every withdrawal is finished.
[[nodiscard]] std::optional<judge::Finding> backlog_doubt(const History& history);

}  // namespace roulette::chaos::cluster
