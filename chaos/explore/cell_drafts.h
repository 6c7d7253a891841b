// The ranks and rules from which the kinds of fault make their cells (explored_kind.h).
#pragma once

#include <cstdint>

#include "chaos/explore/kind_table.h"
#include "chaos/explore/workload_cells.h"

namespace roulette::chaos::explore {

// ---- ranks, beside those of explored_kind.h ----

inline constexpr std::uint32_t kAtHandOver = 998;
inline constexpr std::uint32_t kAtPromise = 985;  // as kAtEffect, where an operation is accepted
inline constexpr std::uint32_t kSlowFault = 950;  // a pause or a delay that is not near an effect
inline constexpr std::uint32_t kPerSlowStep = 15;

// `nearest` at an effect, and `per_call` less for each call further away.
[[nodiscard]] std::uint32_t danger_at(const FaultPlace& place, std::uint32_t nearest,
                                      std::uint32_t per_call);
// Of a crash or a lost message at a step.
[[nodiscard]] std::uint32_t quick_danger(const FaultPlace& place);
// Of a pause or a delay.
[[nodiscard]] std::uint32_t slow_danger(const FaultPlace& place);

// ---- rules ----

[[nodiscard]] CellRule signal_rule(CellRule aim, targets::RecoverHow how, std::uint32_t after_ms);
[[nodiscard]] CellRule with_parameter(CellRule rule, const char* name, std::uint32_t value);
// For a kind whose cell begins with a crash. Nothing if the scope allows none.
[[nodiscard]] std::optional<CellRule> crash_rule(const PlanContext& context, CellRule aim,
                                                 std::uint32_t down_ms);

// ---- cells ----

// The situation's aim as a signal, after which its victim is restarted.
[[nodiscard]] CellDraft restart_cell(const Situation& at, std::uint32_t danger);
// What a part has forgotten of an accepted operation shows only when a client asks for it again.
[[nodiscard]] CellDraft with_late_retry(const PlanContext& context, CellDraft draft);
// With Situation::first: that cell, with this rule during its recovery.
[[nodiscard]] CellDraft after_first(const Situation& at, CellRule second);

}  // namespace roulette::chaos::explore
