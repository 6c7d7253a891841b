// What a user's service says about the state of a payment.
#pragma once

#include <optional>

#include "chaos/workload/client/service_client.h"
#include "chaos/workload/payments/judge/payment_records.h"

namespace roulette::chaos::workload::payments {

// Nothing where the reply has no state: an HTTP error, no JSON, an error in place of the state.
[[nodiscard]] std::optional<PaymentStatus> read_status(const experiment::StatusTemplate& status,
                                                       const Reply& reply);

}  // namespace roulette::chaos::workload::payments
