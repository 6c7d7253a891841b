// The payment workload on a user's own system: its API is asked for payments, and a regtest chain
// shows who was paid.
//
// Invariant: faults are allowed only once a payment is in a block of the judged chain, because the
// file's chain may not be the one that the service uses.
#pragma once

#include <memory>
#include <vector>

#include "chaos/targets/system/system_check.h"
#include "chaos/workload/workload.h"

namespace roulette::chaos::workload::payments {

[[nodiscard]] Result<std::unique_ptr<Workload>> make_system_payments(
    const WorkloadContext& context);
// Of a dry run: the payment API and the chain.
[[nodiscard]] std::vector<targets::WorkloadCheck> payout_checks();

}  // namespace roulette::chaos::workload::payments
