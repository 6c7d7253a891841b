// See payment_answer.h.
#include "chaos/workload/payments/payment_answer.h"

#include <algorithm>

#include "chaos/workload/client/response_meaning.h"

namespace roulette::chaos::workload::payments {

std::optional<PaymentStatus> read_status(const experiment::StatusTemplate& status,
                                         const Reply& reply) {
  if (reply.outcome != workload::ReplyOutcome::Accepted || !reply.is_json) return std::nullopt;
  const json& body = reply.result;
  if (all_hold(status.paid, body)) return PaymentStatus::Paid;
  if (all_hold(status.failed, body)) return PaymentStatus::Failed;
  // {"state": "retrying", "error": "timeout"} is an open order, and it may still be paid.
  const bool has_state = std::ranges::any_of(
      status.paid, [&](const auto& wanted) { return is_present(body, wanted.first); });
  return has_state || !reports_error(body) ? std::optional(PaymentStatus::Open) : std::nullopt;
}

}  // namespace roulette::chaos::workload::payments
