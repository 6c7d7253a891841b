// The claims that controls.json lists under `evidence`, each tested against one run.
#pragma once

#include <string_view>

#include "chaos/evidence/controls.h"

namespace roulette::chaos::evidence {

// Whether the invariant takes silence for a refusal, in a run that could not see a starved member.
// Its pass is then no evidence.
[[nodiscard]] bool may_rest_on_starvation(const judge::Verdict& verdict,
                                          std::string_view invariant);

// Adds at most one sentence to `out`: none if the claim needs invariants that the run lacks.
void add_claim(std::string_view id, const judge::Verdict& verdict, const judge::RunRecords& records,
               ControlStatement& out);

}  // namespace roulette::chaos::evidence
