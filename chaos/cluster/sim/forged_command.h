// What a coordinator in wrong hands brings to the log: commands that are right but for one thing.
//
// Invariant: made from what the books say now, so that the rule that the lie's name says is the
// first to refuse or ignore it. Never a command that no rule forbids: chain facts that fit the tip
// are the coordinators' to tell (docs/cluster/threat-model.md). Pure.
#pragma once

#include <optional>

#include "chaos/cluster/sim/forged_request.h"
#include "common/wire/commands.h"
#include "ledger/core/state.h"

namespace roulette::chaos::cluster::sim {

[[nodiscard]] constexpr bool to_ledger(CoordinatorLie as) {
  return as >= CoordinatorLie::SignedUnknown;
}
// It concerns a withdrawal that is planned and not signed: to be told while signers are asked.
[[nodiscard]] constexpr bool while_signing(CoordinatorLie as) {
  return as == CoordinatorLie::SignedOtherTx || as == CoordinatorLie::SignedTooFew ||
         as == CoordinatorLie::SignedOfAnother;
}

// Nothing: the books hold nothing yet that this could be a lie about.
[[nodiscard]] std::optional<wire::CommandBody> forged_command(const Insider& insider,
                                                              CoordinatorLie as,
                                                              const ledger::State& ledger_state,
                                                              std::uint64_t number);

}  // namespace roulette::chaos::cluster::sim
