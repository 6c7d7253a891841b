// See balance_rules.h.
#include "chaos/workload/payments/customers/balance_rules.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "chaos/workload/payments/judge/earlier_orders.h"
#include "chaos/workload/payments/judge/payment_clock.h"

namespace roulette::chaos::workload::payments {
namespace {

using judge::Claim;
using judge::Finding;

constexpr char kBalancesClaim[] = "balances-match";
constexpr char kOverdraftClaim[] = "no-overdraft";

struct ChargedOrder {
  const Order* order = nullptr;
  Charge charge = {};
  Amount arrived = {};
  const Attempt* first = nullptr;  // of those that left
  bool only_refused = true, accepted = false;
  std::optional<PaymentStatus> status = {};  // the last one
  std::optional<std::int64_t> failed_us = {};
  std::int64_t ended_us = 0;  // its customer's balance has the time to settle from then on
  bool has_ended = false;

  [[nodiscard]] bool is_paid() const { return arrived > 0; }
  [[nodiscard]] bool is_declined() const { return has_ended && !is_paid(); }
};
using ChargedOrders = std::vector<ChargedOrder>;

void decide_order(const Payments& payments, bool has_status, ChargedOrder& one) {
  if (!one.is_paid()) {
    one.has_ended = one.status ? one.status == PaymentStatus::Failed : one.only_refused;
    one.ended_us = one.accepted ? one.failed_us.value_or(0) : 0;
    return;
  }
  const bool was_seen = payments.node && payments.node->arrivals.contains(one.order->id);
  one.has_ended = !has_status || (one.status && one.status != PaymentStatus::Open);
  one.ended_us = was_seen ? payments.node->arrivals.at(one.order->id).seen_us : payments.end_us;
}

std::map<std::string, ChargedOrders> orders_by_customer(const Payments& payments,
                                                        const CustomerFee& fee) {
  std::map<std::string, Amount> arrived;
  for (const Payee& payee : payees_of(read_chain(payments.chain).all))
    arrived[payee.address] += payee.amount;
  std::map<std::string, ChargedOrder> by_id;
  for (const Order& order : payments.orders)
    by_id[order.id] = {&order, fee.charge_for(order.amount), arrived[order.address]};
  for (const Attempt& attempt : payments.attempts) {
    if (attempt.outcome == AttemptOutcome::NotSent) continue;
    ChargedOrder& one = by_id.at(attempt.order);
    if (one.first == nullptr) one.first = &attempt;
    one.only_refused = one.only_refused && attempt.outcome == AttemptOutcome::Refused;
    one.accepted = one.accepted || attempt.outcome == AttemptOutcome::Accepted;
  }
  for (const StatusAnswer& answer : payments.statuses) {
    ChargedOrder& one = by_id.at(answer.order);
    one.status = answer.reported;
    if (answer.reported == PaymentStatus::Failed && !one.failed_us) one.failed_us = answer.at_us;
  }
  std::map<std::string, ChargedOrders> out;
  for (const Order& order : payments.orders) {
    ChargedOrder& one = by_id.at(order.id);
    decide_order(payments, !payments.statuses.empty(), one);
    out[order.customer].push_back(std::move(one));
  }
  return out;
}

// What the orders of one customer may have taken from its balance.
struct DueDebit {
  Charge sum;
  const ChargedOrder* unended = nullptr;
  std::optional<Amount> smallest;  // of the charges
  std::int64_t ended_us = 0;
  std::uint64_t paid = 0;
};

// An order that got more than its amount has its own finding, and may be debited for all of it.
DueDebit due_debit(const ChargedOrders& orders) {
  DueDebit out;
  for (const ChargedOrder& one : orders) {
    const bool is_overpaid = one.arrived > one.order->amount;
    if ((!one.has_ended || is_overpaid) && out.unended == nullptr) out.unended = &one;
    if (one.is_paid() && one.has_ended) out.sum.least += one.charge.least;
    if (!one.is_declined()) out.sum.most += one.charge.most;
    out.smallest = std::min(out.smallest.value_or(one.charge.least), one.charge.least);
    out.ended_us = std::max(out.ended_us, one.ended_us);
    out.paid += one.is_paid() ? 1U : 0U;
  }
  return out;
}

// The time in which a balance must follow an order.
struct Settling {
  const Payments& payments;
  std::int64_t within_us = 0;
  PaymentClock clock{payments};

  // Whether a stall can explain a wrong balance at the end of `time`, which begins with the order.
  [[nodiscard]] bool is_excused(const judge::Interval& time) const {
    return clock.is_excused({time, time.to - time.from - within_us}, within_us);
  }
};

class BalanceCheck {
 public:
  BalanceCheck(const Settling& settling, const OpeningLine& opening, const ClosingLine& closing,
               const ChargedOrders& orders)
      : settling_(settling), opening_(opening), closing_(closing), orders_(orders) {}

  [[nodiscard]] Claim claim() const {
    if (due_.unended != nullptr) {
      return Claim::open(
          kBalancesClaim,
          Finding("balance-order-open", {{"customer", id()}, {"order", due_.unended->order->id}}));
    }
    if (due_.ended_us > 0 && closing_.asked_us < due_.ended_us + settling_.within_us)
      return Claim::open(kBalancesClaim, Finding("balance-read-early", {{"customer", id()}}));
    if (const std::optional<Finding> wrong = mismatch()) {
      if (opening_.unsettled)
        return Claim::open(kBalancesClaim, Finding("balance-began-unsettled").because(*wrong));
      if (due_.ended_us > 0 && settling_.is_excused({due_.ended_us, closing_.asked_us}))
        return Claim::open(kBalancesClaim, Finding("balance-while-stalled").because(*wrong));
      return Claim::violated(kBalancesClaim, *wrong);
    }
    if (due_.smallest && due_.sum.most - due_.sum.least >= *due_.smallest)
      return Claim::open(kBalancesClaim, Finding("balance-fees-too-wide", {{"customer", id()}}));
    return Claim::shown(kBalancesClaim, orders_.size());
  }

 private:
  [[nodiscard]] const std::string& id() const { return opening_.id; }

  // A large Amount cannot be negative, so each debt stands on the other side.
  [[nodiscard]] std::optional<Finding> mismatch() const {
    const Balance before = opening_.reading.balance.value_or(Balance{});
    const Balance after = closing_.reading.balance.value_or(Balance{});
    const Amount had = before.credit + after.debt, has = after.credit + before.debt;
    if (has + due_.sum.least > had) {
      const Amount excess = has + due_.sum.least - had;
      return with_order(
          Finding("balance-too-high", {{"customer", id()},
                                       {"opening", before.text()},
                                       {"closing", after.text()},
                                       {"count", due_.paid},
                                       {"difference", payments_.chain.in_words(excess)}}),
          excess, true);
    }
    if (has + due_.sum.most < had) {
      const Amount lack = had - has - due_.sum.most;
      return with_order(
          Finding("balance-too-low", {{"customer", id()},
                                      {"opening", before.text()},
                                      {"closing", after.text()},
                                      {"count", due_.paid},
                                      {"difference", payments_.chain.in_words(lack)}}),
          lack, false);
    }
    const Balance held = closing_.reading.held.value_or(Balance{});
    if (held == opening_.reading.held.value_or(Balance{})) return std::nullopt;
    return Finding("funds-still-held", {{"customer", id()}, {"held", held.text()}});
  }

  // Names the order that would explain the difference, if only one does.
  [[nodiscard]] Finding with_order(Finding out, const Amount& difference, bool only_paid) const {
    const Amount slack = due_.sum.most - due_.sum.least;
    const auto explains = [&](const ChargedOrder& one) {
      return (one.is_paid() || !only_paid) && one.order->amount <= difference + slack &&
             difference <= one.charge.most;
    };
    if (std::ranges::count_if(orders_, explains) == 1)
      out.arguments["order"] = std::ranges::find_if(orders_, explains)->order->id;
    return out;
  }

  const Settling& settling_;
  const Payments& payments_ = settling_.payments;
  const OpeningLine& opening_;
  const ClosingLine& closing_;
  const ChargedOrders& orders_;
  const DueDebit due_ = due_debit(orders_);
};

// The paid orders that the node has had ever since it first saw them, in that order.
std::vector<const ChargedOrder*> lasting_payments(const ChargedOrders& orders,
                                                  const std::set<std::string>& taken_back) {
  std::vector<const ChargedOrder*> out;
  for (const ChargedOrder& one : orders) {
    if (one.is_paid() && !taken_back.contains(one.order->id)) out.push_back(&one);
  }
  std::ranges::sort(out, {}, &ChargedOrder::ended_us);
  return out;
}

// A refund that is debited again later can be withdrawn meanwhile.
Claim interim_claim(const Settling& settling, const OpeningLine& opening,
                    const std::vector<const ChargedOrder*>& paid,
                    const std::vector<ClosingLine>& readings) {
  Claim out = Claim::shown(kBalancesClaim, 0);
  if (!opening.reading.balance || opening.unsettled) return out;
  const Balance& before = *opening.reading.balance;
  Amount spent;
  std::size_t due = 0;
  for (const ClosingLine& line : readings) {
    for (; due < paid.size() && paid[due]->ended_us + settling.within_us <= line.asked_us; ++due)
      spent += paid[due]->charge.least;
    const Balance now = line.reading.balance.value_or(Balance{});
    if (due == 0 || now.credit + before.debt + spent <= before.credit + now.debt) continue;
    const ChargedOrder& last = *paid[due - 1];
    const Finding wrong("balance-high-meanwhile",
                        {{"customer", opening.id},
                         {"opening", before.text()},
                         {"balance", now.text()},
                         {"spent", settling.payments.chain.in_words(spent)},
                         {"order", last.order->id}});
    if (!settling.is_excused({last.ended_us, line.asked_us}))
      return Claim::violated(kBalancesClaim, wrong);
    out = Claim::open(kBalancesClaim, Finding("balance-while-stalled").because(wrong));
  }
  return out;
}

// Nobody else knows a customer that a run has created.
Claim claim_between_runs(const OpeningLine& opening) {
  if (const Balance held = opening.reading.held.value_or(Balance{});
      opening.left && !opening.listed && held != Balance{}) {
    return Claim::violated(
        kBalancesClaim,
        Finding("funds-still-held",
                {{"customer", opening.id}, {"held", held.text()}, {"left", opening.left->text()}}));
  }
  if (!opening.left || !opening.reading.balance || opening.left == opening.reading.balance)
    return Claim::shown(kBalancesClaim, 0);
  const Finding changed("balance-changed-later", {{"customer", opening.id},
                                                  {"left", opening.left->text()},
                                                  {"opening", opening.reading.balance->text()}});
  return opening.listed ? Claim::open(kBalancesClaim, changed)
                        : Claim::violated(kBalancesClaim, changed);
}

std::optional<Finding> why_unread(const OpeningLine& opening, const CustomerRecords& records) {
  const auto closing = records.closings.find(opening.id);
  if (closing == records.closings.end())
    return Finding("balance-not-asked", {{"customer", opening.id}});
  for (const BalanceReading* reading : {&opening.reading, &closing->second.reading}) {
    if (!reading->balance)
      return Finding("balance-unreadable", {{"customer", opening.id}, {"why", reading->problem}});
  }
  return std::nullopt;
}

// Two orders that the balance covered singly and not together were open at once, and one was paid.
bool was_raced(const Amount& funds, const ChargedOrders& orders) {
  if (orders.size() != 2) return false;
  const auto could_win = [&](const ChargedOrder& one) {
    return one.first != nullptr && one.first->outcome != AttemptOutcome::Unanswered &&
           one.charge.most <= funds;
  };
  const ChargedOrder &a = orders.front(), &b = orders.back();
  return could_win(a) && could_win(b) && a.charge.least + b.charge.least > funds &&
         a.first->sent_us <= b.first->ended_us && b.first->sent_us <= a.first->ended_us &&
         ((a.is_paid() && b.is_declined()) || (b.is_paid() && a.is_declined()));
}

void weigh_funds(const Payments& payments, const OpeningLine& opening, const ChargedOrders& orders,
                 CustomerAccount& out) {
  if (!opening.reading.balance) return;
  const Amount& funds = opening.reading.balance->credit;
  Amount spent;
  const Order* last = nullptr;
  for (const ChargedOrder& one : orders) {
    if (!one.is_paid()) continue;
    spent += one.charge.least;
    last = one.order;
  }
  if (last != nullptr && spent > funds && !opening.unsettled) {
    out.overdrafts.add(Claim::violated(
        kOverdraftClaim, Finding("overdrawn", {{"customer", opening.id},
                                               {"funds", payments.chain.in_words(funds)},
                                               {"spent", payments.chain.in_words(spent)},
                                               {"order", last->id}})));
  }
  if (!opening.raced) return;
  if (was_raced(funds, orders)) out.overdrafts.add(Claim::shown(kOverdraftClaim, 1));
  for (const ChargedOrder& one : orders) {
    if (last != nullptr && one.is_declined() && spent + one.charge.most > funds)
      out.provoked.insert(one.order->id);
  }
}

}  // namespace

CustomerAccount judge_customers(const Payments& payments, const CustomerRecords& records,
                                const CustomerPlan& plan) {
  CustomerAccount out{Claim::shown(kBalancesClaim, 0), Claim::shown(kOverdraftClaim, 0), {}};
  std::map<std::string, ChargedOrders> orders = orders_by_customer(payments, plan.fee);
  std::set<std::string> taken_back;
  for (const JudgedFault& fault : payments.faults)
    taken_back.insert(fault.taken_back.begin(), fault.taken_back.end());
  if (payments.node) {
    for (const auto& [order, lapses] : payments.node->lapses) taken_back.insert(order);
  }
  const Settling settling{payments, std::int64_t{plan.settles_within_s} * 1'000'000};
  bool has_race = false;
  for (const auto& [id, opening] : records.openings) {
    const ChargedOrders& own = orders[id];
    const std::optional<Finding> why = why_unread(opening, records);
    Claim claim = why ? Claim::open(kBalancesClaim, *why)
                      : BalanceCheck(settling, opening, records.closings.at(id), own).claim();
    if (claim.violation_count == 0 && records.interim.contains(id))
      claim.add(interim_claim(settling, opening, lasting_payments(own, taken_back),
                              records.interim.at(id)));
    out.balances.add(claim_between_runs(opening));
    out.balances.add(std::move(claim));
    weigh_funds(payments, opening, own, out);
    has_race = has_race || (opening.raced && !own.empty());
  }
  if (out.overdrafts.checked > 0 || out.overdrafts.violation_count > 0) return out;
  const char* const key = plan.can_create ? "faults" : "system.payment.customers.create";
  out.overdrafts = has_race ? Claim::open(kOverdraftClaim, Finding("overdraft-not-raced"))
                            : Claim::waived(kOverdraftClaim, key, Finding("overdraft-not-tried"));
  return out;
}

}  // namespace roulette::chaos::workload::payments
