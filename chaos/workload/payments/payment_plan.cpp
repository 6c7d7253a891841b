// See payment_plan.h.
#include "chaos/workload/payments/payment_plan.h"

#include "chaos/experiment/read_key.h"

namespace roulette::chaos::workload::payments {

PaymentPlan read_payment(const nlohmann::json& object) {
  const Placeholders placeholders{{"id", "address", "amount_btc", "amount_sat"},
                                  {"amount_sat", "amount_btc"}};
  PaymentPlan out;
  static_cast<experiment::ClientPlan&>(out) =
      experiment::read_client_plan(object, {"pay", placeholders, false});
  experiment::read_key(object, "paid_within_s", out.paid_within_s);
  experiment::read_key(object, "wait_for_open_s", out.wait_for_open_s);
  experiment::read_key(object, "fee_from_amount_sat", out.fee_from_amount_sat);
  return out;
}

std::optional<PlanDefect> payment_defect(const PaymentPlan& plan) {
  if (auto defect = experiment::client_defect(plan, "/payment")) return defect;
  bool has_address = plan.driver.has_value();
  for (std::size_t i = 0; i < plan.steps(); ++i)
    has_address = has_address || has_placeholder(plan.step(i).url + plan.step(i).body, "address");
  if (has_address) return std::nullopt;
  return PlanDefect{"/payment/request",
                    "the request has no {address}: put it in the URL or the body, where the "
                    "service expects the recipient"};
}

}  // namespace roulette::chaos::workload::payments
