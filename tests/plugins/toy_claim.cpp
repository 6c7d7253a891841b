// A claim about payments that chaos/ does not know: one function, its wording and its registration.
#include "chaos/judge/claim_rule.h"
#include "chaos/workload/payments/judge/payment_facts.h"

namespace roulette::chaos::workload::payments {
namespace {

std::optional<judge::Claim> one_transfer_each(const PaymentFacts& facts) {
  judge::Claim out = judge::Claim::shown({}, facts.orders.size());
  for (const OrderFacts& order : facts.orders) {
    if (order.payments.size() > 1)
      out.violations.push_back({"several-transfers", {{"order", order.order->id}}});
  }
  return out;
}

constexpr judge::Wording kTransferWording[] = {
    {"several-transfers", "order {order} was paid in several transfers", "Pay it in one."}};

const experiment::PlugIn kTransferPlugIn([](experiment::Registry& registry) {
  judge::add_claim_rule<PaymentFacts>(registry, "one-transfer-each",
                                      {one_transfer_each, "Every order was paid in one transfer."},
                                      kTransferWording);
});

}  // namespace
}  // namespace roulette::chaos::workload::payments
