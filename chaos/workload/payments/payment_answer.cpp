// See payment_answer.h.
#include "chaos/workload/payments/payment_answer.h"

#include <algorithm>

#include "chaos/workload/client/response_meaning.h"

namespace roulette::chaos::workload::payments {

std::optional<PaymentStatus> read_status(const experiment::StatusTemplate& status,
                                         const Reply& reply) {
  if (reply.outcome != workload::ReplyOutcome::Accepted) return std::nullopt;
  if (!reply.is_json && !status.reads_text()) return std::nullopt;
  const json& body = reply.result;
  const bool paid = all_hold(status.paid, body, reply.text);
  const bool failed = all_hold(status.failed, body, reply.text);
  if (paid && failed && status.reads_text()) return std::nullopt;  // "not paid: failed"
  if (paid) return PaymentStatus::Paid;
  if (failed) return PaymentStatus::Failed;
  // {"state": "retrying", "error": "timeout"} is an open order, and it may still be paid.
  const bool has_state = std::ranges::any_of(
      status.paid, [&](const auto& wanted) { return is_present(body, wanted.first); });
  return has_state || !reports_error(body) ? std::optional(PaymentStatus::Open) : std::nullopt;
}

}  // namespace roulette::chaos::workload::payments
