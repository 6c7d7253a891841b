// See payment_facts.h.
#include "chaos/workload/payments/judge/payment_facts.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

namespace roulette::chaos::workload::payments {
namespace {

using judge::Finding;

void keep_earliest(std::optional<std::int64_t>& kept_us, std::int64_t at_us) {
  kept_us = std::min(kept_us.value_or(at_us), at_us);
}

// Fills `orders`. A record that contradicts another one is a doubt.
class OrderReader {
 public:
  explicit OrderReader(PaymentFacts& out) : out_(out), payments_(out.payments) {}

  void read() {
    out_.orders.reserve(payments_.orders.size());
    for (const Order& order : payments_.orders) take(order);
    if (payments_.orders.empty()) out_.doubts.emplace_back("no-order");
    for (const Attempt& attempt : payments_.attempts) take(attempt);
    for (const StatusAnswer& answer : payments_.statuses) take(answer);
    for (const ChainTransaction& tx : out_.mined.all) take(tx);
    for (const JudgedFault& fault : payments_.faults) take(fault);
    if (!payments_.node) return;
    for (const auto& [id, seen] : payments_.node->arrivals) {
      if (OrderFacts* order = named(id, "payment's arrival")) order->seen = seen;
    }
    for (const auto& [id, lapses] : payments_.node->lapses) named(id, "payment's lapse");
  }

 private:
  OrderFacts* named(const std::string& id, const std::string& record) {
    if (const auto found = by_id_.find(id); found != by_id_.end()) return found->second;
    out_.doubts.push_back(Finding("order-not-recorded", {{"record", record}, {"order", id}}));
    return nullptr;
  }

  void take(const Order& order) {
    OrderFacts* row = &out_.orders.emplace_back(OrderFacts{&order});
    std::vector<Finding>& doubts = out_.doubts;
    const Result<std::string> address = payments_.chain.spelling_of(order.address);
    if (!address) {
      return doubts.push_back(Finding("order-address-invalid", {{"order", order.id}})
                                  .with_detail(address.error().message));
    }
    if (!by_id_.emplace(order.id, row).second)
      doubts.push_back(Finding("order-recorded-twice", {{"order", order.id}}));
    if (!by_address_.emplace(*address, row).second)
      doubts.push_back(
          Finding("order-shares-address", {{"order", order.id}, {"address", *address}}));
    const Amount& fee = out_.terms.fee_from_amount;
    if (order.amount > fee + fee) return;
    doubts.push_back(Finding("order-too-small", {{"order", order.id}}));
    payments_.chain.add_amount(doubts.back(), "asked_sat", "asked", order.amount);
    payments_.chain.add_amount(doubts.back(), "fee_sat", "fee", fee);
  }

  void take(const Attempt& attempt) {
    OrderFacts* order = named(attempt.order, "request");
    if (order == nullptr) return;
    keep_earliest(order->first_tried_us, attempt.sent_us);
    if (attempt.outcome == AttemptOutcome::NotSent) return;
    ++order->attempts;
    keep_earliest(order->first_sent_us, attempt.sent_us);
    if (!attempt.error.empty()) order->last_error = attempt.error;
    if (attempt.outcome == AttemptOutcome::Accepted)
      keep_earliest(order->accepted_us, attempt.ended_us);
    if (attempt.outcome != AttemptOutcome::Refused) return;
    ++order->refusals;
    keep_earliest(order->refused_us, attempt.ended_us);
  }

  void take(const StatusAnswer& answer) {
    OrderFacts* order = named(answer.order, "status");
    if (order == nullptr) return;
    if (answer.reported == PaymentStatus::Failed)
      keep_earliest(order->reported_failed_us, answer.at_us);
    if (answer.reported == PaymentStatus::Paid)
      keep_earliest(order->reported_paid_us, answer.at_us);
    if (order->last_status && answer.at_us < order->last_status_us) return;
    order->last_status = answer.reported;
    order->last_status_us = answer.at_us;
  }

  void take(const ChainTransaction& tx) {
    for (std::uint32_t i = 0; i < tx.transfers.size(); ++i) {
      const ListedTransfer& transfer = tx.transfers[i];
      const auto found = by_address_.find(transfer.to);
      if (found == by_address_.end() || transfer.amount == 0) continue;
      OrderFacts& order = *found->second;
      (transfer.can_pay() ? order.payments : order.other_assets).push_back({&tx, i});
      if (!transfer.can_pay()) continue;
      order.paid += transfer.amount;
      order.depth = payments_.chain.tip.height - tx.height + 1;
      out_.has_worked = true;
    }
  }

  void take(const JudgedFault& fault) {
    out_.has_worked = out_.has_worked || fault.fired;
    for (const std::string& id : fault.taken_back) {
      const auto found = by_id_.find(id);
      if (found == by_id_.end()) continue;
      std::optional<std::int64_t>& taken_us = found->second->taken_back_us;
      taken_us = std::max(taken_us.value_or(0), fault.at_us);
    }
  }

  PaymentFacts& out_;
  const Payments& payments_;
  std::map<std::string_view, OrderFacts*> by_id_;
  std::map<std::string, OrderFacts*> by_address_;
};

std::optional<judge::Interval> pending_time(const PaymentFacts& facts, const OrderFacts& order) {
  if (!order.first_tried_us) return std::nullopt;
  std::optional<std::int64_t> until_us = order.seen ? order.seen->seen_us : order.accepted_us;
  if (order.state == OrderState::Refused) until_us = order.refused_us;
  if (order.state == OrderState::Failed) {
    until_us = order.reported_failed_us;
    // A fault that comes after an order's deadline does not excuse its failure.
    const std::optional<std::int64_t>& allowed_us = facts.terms.paid_within_us;
    if (allowed_us && order.accepted_us && until_us && !order.taken_back_us)
      until_us = facts.clock.deadline_us({*order.accepted_us, *until_us}, *allowed_us);
  }
  const std::int64_t from_us = *order.first_tried_us;
  return judge::Interval{from_us, std::max(from_us, until_us.value_or(from_us))};
}

// The deadline starts anew after each fault, so in a sequence it may never pass. Here the time
// between all faults counts, unless the node has the payment and only a block is missing.
bool is_overdue_between_faults(const PaymentFacts& facts, const OrderFacts& order) {
  const Terms& terms = facts.terms;
  if (!terms.wait_for_open_us || !order.first_sent_us || !order.payments.empty()) return false;
  const std::int64_t from_us = std::max(*order.first_sent_us, order.taken_back_us.value_or(0));
  if (order.seen && (!order.taken_back_us || order.seen->seen_us > from_us)) return false;
  return facts.clock.fault_free_us({from_us, facts.payments.end_us}) >
         terms.paid_within_us.value_or(*terms.wait_for_open_us);
}

// Its status is not final, although the chain or a refusal has settled it.
bool is_left_open(const Terms& terms, const OrderFacts& order) {
  if (!order.payments.empty()) return terms.asks_status && !order.has_final_status();
  return order.only_refused() && order.last_status == PaymentStatus::Open;
}

// For longer than a run waits.
bool stayed_open(const PaymentFacts& facts, const OrderFacts& order) {
  const std::optional<std::int64_t>& wait_us = facts.terms.wait_for_open_us;
  if (!wait_us || !order.first_sent_us || order.last_status != PaymentStatus::Open) return false;
  const std::int64_t from_us = std::max(*order.first_sent_us, order.taken_back_us.value_or(0));
  return facts.clock.counted_us({from_us, order.last_status_us}) >
         facts.terms.paid_within_us.value_or(*wait_us) + *wait_us;
}

bool is_confirmed(const Terms& terms, const OrderFacts& order) {
  return !order.payments.empty() && order.depth >= terms.confirmations;
}

std::optional<Finding> status_doubt(const PaymentFacts& facts) {
  std::vector<const OrderFacts*> open;
  bool status_speaks = false, is_overdue = false;
  for (const OrderFacts& order : facts.orders) {
    if (is_left_open(facts.terms, order)) open.push_back(&order);
    is_overdue = is_overdue || (is_left_open(facts.terms, order) && stayed_open(facts, order));
    status_speaks = status_speaks || (is_confirmed(facts.terms, order) && order.has_final_status());
  }
  if (open.empty()) return std::nullopt;
  Finding out =
      facts.terms.asks_status && facts.confirmed > 0 && !status_speaks
          ? Finding("status-never-final", {{"count", facts.confirmed}})
          : Finding("orders-still-open", {{"count", open.size()}, {"order", open[0]->order->id}});
  if (is_overdue) out.arguments[judge::kOverdueArgument] = std::int64_t{1};
  return out;
}

void settle_orders(PaymentFacts& facts) {
  std::int64_t last_fault_us = -1;
  for (const JudgedFault& fault : facts.payments.faults)
    last_fault_us = std::max(last_fault_us, fault.at_us);
  // A doubt with a count is about many orders. It comes first, because it explains the others.
  std::vector<Finding> of_many;
  for (OrderFacts& order : facts.orders) {
    std::vector<Finding> doubts;
    order.state = state_of(facts, order, doubts);
    order.pending = pending_time(facts, order);
    for (Finding& doubt : doubts) {
      if (doubt.arguments.contains("count")) {
        count_doubt(of_many, std::move(doubt));
        continue;
      }
      if (is_overdue_between_faults(facts, order))
        doubt.arguments[judge::kOverdueArgument] = std::int64_t{1};
      facts.doubts.push_back(std::move(doubt));
    }
    if (!is_confirmed(facts.terms, order)) continue;
    ++facts.confirmed;
    if (order.first_sent_us) facts.paid_requested_us.insert(*order.first_sent_us);
    if (order.first_sent_us > last_fault_us) ++facts.confirmed_after_faults;
  }
  facts.doubts.insert(facts.doubts.begin(), of_many.begin(), of_many.end());
}

void doubt_run(PaymentFacts& facts) {
  const std::vector<std::string>& unmined = facts.payments.chain.unmined;
  std::vector<Finding>& doubts = facts.doubts;
  if (!unmined.empty())
    doubts.push_back({"transactions-unmined", {{"count", unmined.size()}, {"txid", unmined[0]}}});
  if (facts.confirmed == 0) doubts.emplace_back("nothing-paid");
  if (const std::optional<Finding> doubt = status_doubt(facts)) doubts.push_back(*doubt);
  if (!facts.payments.faults.empty() && facts.confirmed_after_faults == 0)
    doubts.push_back({"nothing-paid-after-fault", {{"count", 0}, {"wanted", 1}}});
}

}  // namespace

std::optional<std::int64_t> OrderFacts::owed_since_us() const {
  if (!accepted_us && last_status != PaymentStatus::Paid) return std::nullopt;
  return std::min(accepted_us.value_or(judge::kForever),
                  reported_paid_us.value_or(judge::kForever));
}

PaymentFacts::PaymentFacts(const Payments& recorded, const Terms& of_file)
    : payments(recorded),
      terms(of_file),
      clock(recorded),
      mined(read_chain(recorded.chain)),
      doubts(recorded.defects) {
  OrderReader(*this).read();
  if (doubts.empty() && mined.defect) doubts.push_back(*mined.defect);
  if (!doubts.empty()) {
    orders.clear();
    return;
  }
  for (const JudgedFault& fault : payments.faults) {
    if (fault.unproven) doubts.push_back(*fault.unproven);
  }
  for (const judge::Absence& absence : payments.absences) {
    last_return_us = std::max(last_return_us, absence.back_us.value_or(payments.end_us));
    for (Finding& doubt : judge::return_of(absence, payments.end_us, payments.deadlines).doubts)
      doubts.push_back(std::move(doubt));
  }
  settle_orders(*this);
  doubt_run(*this);
  spends = spends_of(payments, mined, terms.wallet);
}

}  // namespace roulette::chaos::workload::payments
