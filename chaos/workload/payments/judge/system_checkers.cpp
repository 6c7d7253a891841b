// The list of checkers for payments by a user's own service: who was paid, whether its parts came
// back, and whether the run was what its file asked for. See system_records.h.
#include <algorithm>
#include <map>
#include <utility>

#include "chaos/judge/client_proof.h"
#include "chaos/judge/fault_claims.h"
#include "chaos/judge/involved_parts.h"
#include "chaos/judge/own_system.h"
#include "chaos/judge/quorum_claims.h"
#include "chaos/workload/payments/customers/customer_checks.h"
#include "chaos/workload/payments/judge/listed_chain.h"
#include "chaos/workload/payments/judge/system_records.h"
#include "common/base/json_text.h"
#include "common/json/json.h"

namespace roulette::chaos::workload::payments {
namespace {

Terms system_terms(const SystemHistory& history) {
  const PayoutPlan& plan = history.plan();
  Terms out;
  out.confirmations = plan.chain.confirmations;
  out.fee_from_amount = plan.payment.fee_from_amount;
  out.asks_status = plan.payment.status.has_value();
  out.success_percent = plan.payment.success_percent;
  out.wallet = plan.payment.wallet.use();
  out.max_fee = plan.payment.max_fee;
  out.wait_for_open_us = std::int64_t{plan.payment.wait_for_open_s} * 1'000'000;
  if (plan.payment.paid_within_s)
    out.paid_within_us = std::int64_t{*plan.payment.paid_within_s} * 1'000'000;
  return out;
}

// Where no order was ever accepted, that is what to look at first.
std::optional<judge::Finding> never_accepted(const SystemHistory& history) {
  std::vector<const judge::ClientRequest*> requests;
  for (const judge::RecordedOperation& op : history.operations) requests.push_back(&op);
  judge::Finding out("nothing-accepted");
  out.causes = judge::answers_by_status(requests);
  return out.causes.empty() ? std::nullopt : std::optional(out);
}

void count_orders(const PaymentFacts& facts, judge::Verdict& verdict) {
  verdict.load_requested = facts.payments.orders.size();
  verdict.load_settled = facts.confirmed;
  for (const OrderFacts& order : facts.orders) {
    if (order.state == OrderState::Refused || order.state == OrderState::Failed)
      ++verdict.load_rejected;
    if (order.state == OrderState::Open && order.payments.empty()) ++verdict.load_indeterminate;
  }
}

// Its payment came just after a hold, and spends a coin that was unconfirmed until then.
bool awaited_coin(const PaymentFacts& facts, const OrderFacts& order,
                  const std::map<std::string, std::int64_t>& heights) {
  if (order.payments.empty() || !order.seen) return false;
  return std::ranges::any_of(facts.payments.chain.holds, [&](const MiningHold& hold) {
    const auto was_held = [&](const std::string& coin) {
      const auto mined = heights.find(coin.substr(0, coin.find(':')));
      return mined != heights.end() && mined->second > hold.until_height;
    };
    return ends_with_hold({order.pending->from, order.seen->seen_us}, hold) &&
           std::ranges::any_of(order.payments.front().tx->spends, was_held);
  });
}

// An order is signed when its payment reaches the node. A service may refuse orders by design.
std::vector<judge::QuorumOperation> orders_to_sign(const SystemHistory& history,
                                                   const PaymentFacts& facts) {
  std::map<std::string, std::int64_t> heights;  // by txid
  for (const ChainTransaction& tx : facts.mined.all) heights[tx.txid] = tx.height;
  std::map<std::string, const OrderFacts*> unlisted;
  for (const OrderFacts& order : facts.orders) {
    if (order.pending && !order.only_refused()) unlisted[order.order->id] = &order;
  }
  std::vector<judge::QuorumOperation> out;
  for (const judge::RecordedOperation& op : history.operations) {
    if (op.get() || op.not_sent || !unlisted.contains(op.key.str())) continue;
    const OrderFacts& order = *unlisted.extract(op.key.str()).mapped();
    judge::QuorumOperation one{op, order.seen.has_value(), awaited_coin(facts, order, heights)};
    one.request.answered_us =
        std::max(op.invoked_us, order.seen ? order.seen->seen_us : order.pending->to);
    out.push_back(one);
  }
  return out;
}

// For records that do not say when a payment reached the node.
void label_latency_until_acceptance(judge::Labels& labels) {
  labels.operation_latency = "request to acceptance";
  ordered_json words = ordered_json::parse(labels.report_json);
  words["done"] = "accepted";
  words["done_noun"] = "acceptance";
  labels.report_json = json_line(words);
}

void check_payments(SystemHistory& history, judge::Assessment& out) {
  take_faults(history);
  if (!history.payments.node) label_latency_until_acceptance(out.verdict.labels);
  const Terms terms = system_terms(history);
  PaymentFacts facts(history.payments, terms);
  for (judge::Finding& doubt : coverage_doubts(history)) facts.doubts.push_back(std::move(doubt));
  // No record says when a payment entered the mempool, only that it was not before its request.
  const auto first_paid = [&](std::int64_t from_us) {
    const auto first = facts.paid_requested_us.lower_bound(from_us);
    return first == facts.paid_requested_us.end() ? std::nullopt : std::optional(*first);
  };
  if (const auto doubt = judge::separation_doubt(history, first_paid))
    facts.doubts.push_back(*doubt);
  // Without the arrivals, every order would count as unsigned.
  const bool judges_quorum =
      history.plan().quorum && history.payments.node && !facts.orders.empty();
  if (!judges_quorum) judge::state_fault_claims(history, first_paid, out);
  const judge::PaymentProgress progress = service_progress(history);
  const auto why = progress.done_us.empty() ? never_accepted(history) : std::nullopt;
  if (why) out.doubt(judge::Topic::Invariants, *why);
  for (const judge::Finding& doubt : facts.doubts) out.doubt(judge::Topic::Invariants, doubt);
  // Records that contradict each other are damaged, although each line is valid.
  if (facts.orders.empty() && !history.payments.orders.empty() &&
      facts.doubts.front().code != "order-too-small")
    out.doubt(judge::Topic::Records, facts.doubts.front());
  describe_coverage(history, out);
  const std::optional<CustomerAccount> customers = judge_customers(history, facts);
  const std::vector<judge::RuleResult> results = judge::claims_about(facts);
  describe_outcome(facts, results, out);
  if (customers) state_customers(history, *customers, out);
  for (const judge::RuleResult& result : results) judge::state_result(history, result, out);
  if (judges_quorum) {
    experiment::registry()
        .at<judge::QuorumClaims>(judge::kQuorumEntry)
        .state(history, orders_to_sign(history, facts), out);
    judge::state_fault_claims(history, first_paid, out);  // they read the quorum's invariants
  }
  judge::Verdict& verdict = out.verdict;
  count_orders(facts, verdict);
  verdict.load_acknowledged = progress.done_us.size();
  judge::measure_payments(history, broadcast_progress(history), verdict);
  verdict.stories = payment_timelines(history, facts, results);
  judge::note_return_objectives(history, verdict);
  out.watched_until_us = history.payments.end_us;
  if (const auto& listing = history.payments.chain.listing;
      listing && history.payments.defects.empty()) {
    out.state(chain_read_claim(history));
    out.outcome += "; on " + chain_reader_words(listing->driver);
  }
}

}  // namespace

judge::CheckerList system_checkers(const experiment::Experiment& experiment) {
  const auto history = std::make_shared<SystemHistory>();
  history->experiment = experiment;
  judge::CheckerList list = judge::own_system_list(
      history,
      {[history](const std::string& run_dir) { read_system(run_dir, *history); },
       [history](judge::Assessment& out) { check_payments(*history, out); },
       [history](judge::Details& details) { describe_system(*history, details); }},
      {"chain"});
  judge::prove_client_faults(list, history->operations);
  judge::involve_parts_by(
      list, history->operations, seconds(history->plan().chain.hold_blocks_s).us,
      [&node = history->payments.node] { return node ? node->replies : judge::WitnessReplies(); });
  if (history->plan().quorum) list.required = judge::required_of_quorum(experiment);
  list.floor_code = "floor-paid";
  list.labels = system_labels(*experiment.system);
  return list;
}

}  // namespace roulette::chaos::workload::payments
