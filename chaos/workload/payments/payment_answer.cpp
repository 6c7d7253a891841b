// See payment_answer.h.
#include "chaos/workload/payments/payment_answer.h"

#include <algorithm>

#include "chaos/workload/client/response_meaning.h"

namespace roulette::chaos::workload::payments {

std::optional<Told> read_status(const experiment::StatusTemplate& status, const Reply& reply) {
  if (reply.told != workload::Told::Accepted || !reply.is_json) return std::nullopt;
  const nlohmann::json& body = reply.result;
  if (all_hold(status.paid, body)) return Told::Paid;
  if (all_hold(status.failed, body)) return Told::Failed;
  // {"state": "retrying", "error": "timeout"} is an open order, and it may still be paid.
  const bool has_state = std::ranges::any_of(
      status.paid, [&](const auto& wanted) { return is_present(body, wanted.first); });
  return has_state || !reports_error(body) ? std::optional(Told::Open) : std::nullopt;
}

}  // namespace roulette::chaos::workload::payments
