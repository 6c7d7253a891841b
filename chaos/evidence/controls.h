// The requirements for which a run gives evidence: controls.json, built in.
//
// Invariant: nothing here says that a requirement is met.
#pragma once

#include <string_view>

#include "chaos/judge/verdict.h"

namespace roulette::evidence {

[[nodiscard]] std::string_view controls_text();  // JSON
// Whether a reference asks about keys, signers or their quorum; and whether a run is evidence for
// those, which takes a checker of what the signers signed.
[[nodiscard]] bool asks_of_keys(std::string_view reference);
[[nodiscard]] bool shows_keys(const check::Verdict& verdict);

}  // namespace roulette::evidence
