// See plug_in.h.
#include "chaos/workload/payments/plug_in.h"

#include <vector>

#include "chaos/engine/workload_runner.h"
#include "chaos/evidence/canary/segment_check.h"
#include "chaos/experiment/approval_note.h"
#include "chaos/experiment/retest_keys.h"
#include "chaos/judge/run_judge.h"
#include "chaos/workload/payments/customers/customer_checks.h"
#include "chaos/workload/payments/explore/payment_cells.h"
#include "chaos/workload/payments/judge/earlier_orders.h"
#include "chaos/workload/payments/judge/system_records.h"
#include "chaos/workload/payments/late_payments.h"
#include "chaos/workload/payments/payment_plan.h"
#include "chaos/workload/payments/system_payments.h"
#include "chaos/workload/payments/which_node.h"

namespace roulette::chaos::workload::payments {
namespace {

std::span<const judge::Wording> payment_wording() {
  static const std::vector<judge::Wording> kAll = [] {
    std::vector<judge::Wording> out;
    for (const std::span<const judge::Wording> table : {system_wording(), customer_wording()})
      out.insert(out.end(), table.begin(), table.end());
    return out;
  }();
  return kAll;
}

// A plan's bounds are in satoshi, and cannot hold these amounts.
std::string driver_amounts_sentence(const experiment::SystemPlan& system) {
  const PayoutPlan& plan = payout_plan(system);
  if (!plan.chain.driver) return "";
  return "Amount of each payment: " + plan.payment.min_amount.text() + " to " +
         plan.payment.max_amount.text() + ", in the smallest unit that the chain driver reports.";
}

experiment::RetestKeys payment_retest_keys() {
  using experiment::KeyRule;
  experiment::RetestKeys out;
  out.rules = {{KeyRule::Same, "payment.min_amount payment.max_amount payment.customers.fee.up_to"},
               {KeyRule::AtMost, "payment.customers.settles_within_s payment.quorum.outage_ms"},
               // It replaces the comparison with the baseline, so adding it can be milder.
               {KeyRule::AtLeast, "payment.success_percent"},
               {KeyRule::Subset, "payment.wallet.destinations"},
               {KeyRule::Switch, "payment.customers.balance.available"},
               {KeyRule::Present,
                "payment.status payment.status.failed payment.wallet payment.customers "
                "payment.customers.balance.held payment.quorum payment.quorum.nonce_field"},
               {KeyRule::Unclear, "payment.status.paid payment.status.timeout_ms"},
               // These are compared as objectives.
               {KeyRule::Free,
                "payment.paid_within_s payment.wait_for_open_s payment.max_fee payment.max_fee_sat "
                "payment.fee_from_amount payment.fee_from_amount_sat chain.confirmations "
                "chain.hold_blocks_s"},
               // These say where the system is, and which of its test data to use.
               {KeyRule::Free,
                "chain.rpc chain.cookie chain.tls chain.fund chain.node.folder chain.node.port "
                "chain.node.user chain.node.password chain.node.wallet payment.wallet.range "
                "payment.customers.ids"},
               // Their other keys are unclear: they can read other data, or fund in another way.
               {KeyRule::Free,
                "payment.status.tls payment.status.http2 payment.status.redirects "
                "payment.customers.*.request.tls payment.customers.*.request.http2 "
                "payment.customers.*.request.redirects"}};
  return out;
}

}  // namespace

void register_payments(experiment::Registry& registry) {
  const std::string key = "payment";
  registry.add(key, payment_kind());
  registry.add(key, bitcoin_witness());
  registry.add(key, payment_retest_keys());
  register_order_claims(registry);
  register_series_claims(registry);
  register_service_claims(registry);
  register_coin_claims(registry);
  registry.add(key, judge::RunJudge{system_checkers, payment_wording(), payment_series});
  registry.add(key, engine::WorkloadRunner{.make = make_system_payments,
                                           .checks = payout_checks(),
                                           .violation_alarm = "wrong-payment"});
  registry.add(key, experiment::ApprovalNote{driver_amounts_sentence});
  registry.add(key, explore::WorkloadExplorer{payment_cells});
  registry.add(key, evidence::canary::SegmentCheck{check_late_payments});
}

}  // namespace roulette::chaos::workload::payments
