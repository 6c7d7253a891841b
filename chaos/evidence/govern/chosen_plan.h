// Which plan allows a run, and what is missing where none does.
#pragma once

#include <cstdint>
#include <string>

#include "chaos/evidence/govern/governance_state.h"

namespace roulette::chaos::evidence::govern {

// The newest plan that allows this run; else the newest one of a file of that name or of its
// exploration, so that the refusal says what differs; 0: there is none.
[[nodiscard]] std::uint64_t choose_plan(const GovernanceState& state, const json& deed,
                                        std::int64_t at);

// Why this run may not begin at that time: the lever, or no approved plan; empty when it may.
[[nodiscard]] std::string run_defect(const GovernanceState& state, const json& deed,
                                     std::int64_t at);

}  // namespace roulette::chaos::evidence::govern
