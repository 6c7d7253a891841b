// What a coordinator in wrong hands brings to the log: commands that are right but for one thing.
//
// Invariant: a command is made from the current ledger state, so that the rule that the forgery is
// named after is the first to refuse or ignore it. It never forges what no rule forbids, such as
// chain facts that fit the tip (docs/cluster/threat-model.md). Pure.
#pragma once

#include <optional>

#include "chaos/cluster/sim/forged_request.h"
#include "common/wire/commands.h"
#include "ledger/core/state.h"

namespace roulette::chaos::cluster::sim {

[[nodiscard]] constexpr bool to_ledger(CoordinatorLie as) {
  return as >= CoordinatorLie::SignedUnknown;
}
// It concerns a withdrawal that is planned and not signed, so send it while signers are asked.
[[nodiscard]] constexpr bool while_signing(CoordinatorLie as) {
  return as == CoordinatorLie::SignedOtherTx || as == CoordinatorLie::SignedTooFew ||
         as == CoordinatorLie::SignedOfAnother;
}

// Nothing: the ledger state has nothing yet to which this forgery applies.
[[nodiscard]] std::optional<wire::CommandBody> forged_command(const Insider& insider,
                                                              CoordinatorLie as,
                                                              const ledger::State& ledger_state,
                                                              std::uint64_t number);

}  // namespace roulette::chaos::cluster::sim
