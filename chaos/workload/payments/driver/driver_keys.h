// The keys of an experiment file that belong to a chain driver, and those that it excludes.
//
// Invariant: a key of one kind of chain is refused in a file of the other, never ignored.
#pragma once

#include <optional>

#include "chaos/workload/payments/payment_plan.h"

namespace roulette::chaos::workload::payments {

// Of a file that has `chain`, with or without a driver. The pointer starts at the extension.
[[nodiscard]] std::optional<PlanDefect> driver_keys_defect(const json& extension);

// Of `chain.driver` and of `payment`, as the schema accepted them.
[[nodiscard]] experiment::DriverPlan read_chain_driver(const json& object);
void read_driver_amounts(const json& payment, PaymentPlan& out);

// Without what needs a Bitcoin node.
[[nodiscard]] experiment::ExploreTerms with_chain_driver(experiment::ExploreTerms terms);

}  // namespace roulette::chaos::workload::payments
