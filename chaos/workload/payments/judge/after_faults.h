// Whether the service works after its faults as well as it did before them.
//
// Invariant: an order that was pending during a fault, or just after one, may be refused or fail.
// Any other refusal or failure is compared with the time before the first fault, or with
// `success_percent`. Only that objective can be violated.
#pragma once

#include <cstdint>
#include <vector>

#include "chaos/judge/claim.h"
#include "chaos/workload/payments/judge/who_was_paid.h"

namespace roulette::chaos::workload::payments {

// A service may refuse for at least so long after a recovery, and after a hold.
inline constexpr std::int64_t kLeastGraceUs = 1'000'000;

// Of a judgement that has accounts. A run with neither a fault nor the objective has a claim only
// if it follows other runs and left orders unpaid.
[[nodiscard]] std::vector<judge::Claim> service_claims(const Payments& payments, const Terms& terms,
                                                       const Judgement& judged);

}  // namespace roulette::chaos::workload::payments
