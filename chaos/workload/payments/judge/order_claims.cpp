// Who was paid: the claims about orders, each with the wording of its findings.
//
// Invariant: a violation is something that the blocks show. Counted are transfers to an address,
// not transactions: a batch that pays twice and a second transaction are one rule.
#include <algorithm>
#include <utility>

#include "chaos/judge/claim_rule.h"
#include "chaos/judge/remedies.h"
#include "chaos/workload/payments/judge/payment_facts.h"

namespace roulette::chaos::workload::payments {
namespace {

using judge::Claim;
using judge::Finding;

// A finding with the order, what was asked and paid, and each transfer as a cause.
Finding about_order(const PaymentFacts& facts, const OrderFacts& order, const char* code,
                    std::initializer_list<judge::Argument> arguments = {}) {
  const RecordedChain& chain = facts.payments.chain;
  Finding out(code, arguments);
  out.arguments["order"] = order.order->id;
  out.arguments["address"] = order.order->address;
  chain.add_amount(out, "asked_sat", "asked", order.order->amount);
  chain.add_amount(out, "paid_sat", "paid", order.paid);
  for (const Arrival& one : order.payments) {
    out.causes.push_back(
        Finding("output", {{"txid", one.tx->txid},
                           {"vout", one.index},
                           {"height", one.tx->height},
                           {"block", facts.mined.block_hashes.at(one.tx->height)}}));
    chain.add_amount(out.causes.back(), "sat", "amount", one.transfer().amount);
  }
  return out;
}

// Each rule adds what it finds about one order to a claim.
using OrderRule = void (*)(const PaymentFacts&, const OrderFacts&, Claim&);

// ---- no-duplicate-payment ----

// A transfer counts at most once: a larger one is a wrong amount.
std::int64_t times_paid(const PaymentFacts& facts, const OrderFacts& order) {
  const Amount least = order.order->amount - facts.terms.fee_from_amount;
  Amount sum;
  for (const Arrival& one : order.payments) sum += std::min(one.transfer().amount, least);
  return (sum / least).small().value_or(INT64_MAX);
}

void no_duplicate_payment(const PaymentFacts& facts, const OrderFacts& order, Claim& out) {
  if (const std::int64_t times = times_paid(facts, order); times >= 2)
    out.violations.push_back(about_order(facts, order, "paid-twice", {{"times", times}}));
}

constexpr judge::Wording kDuplicateWording[] = {
    {"paid-twice",
     "paid-twice: order {order}, [{asked_sat} sat][{asked} {unit}] to {address}, was paid "
     "{times} times: {causes}",
     "Store the signed transaction under the order's id before you broadcast it, and look up "
     "that id before you pay. A retry then gets the same transaction."},
    {"output", "[{sat} sat][{amount} {unit}] in {txid}:{vout} (block {height}, {block})"},
};

// ---- no-lost-withdrawal ----

// `status` no longer knows the order, although it knows a later one that was paid.
bool is_disowned(const PaymentFacts& facts, const OrderFacts& order) {
  const std::optional<NodeFacts>& node = facts.payments.node;
  return node && node->forgotten.contains(order.order->id) &&
         std::ranges::any_of(facts.orders, [&order](const OrderFacts& other) {
           return other.first_sent_us > order.owed_since_us() && other.last_status &&
                  !other.payments.empty();
         });
}

// Whether the order is still owed after its deadline. `doubts` gets why that is undecided.
bool is_overdue(const PaymentFacts& facts, const OrderFacts& order, std::vector<Finding>& doubts) {
  const std::optional<std::int64_t> owed_us = order.owed_since_us();
  if (!owed_us || !order.payments.empty() || order.last_status == PaymentStatus::Failed)
    return false;
  const std::string& id = order.order->id;
  const std::optional<std::int64_t>& allowed_us = facts.terms.paid_within_us;
  const judge::Interval owed{std::max(*owed_us, facts.last_return_us), facts.payments.end_us};
  const std::int64_t overrun_us = facts.clock.counted_us(owed) - allowed_us.value_or(0);
  if (!allowed_us)
    doubts.push_back({"unpaid-without-deadline", {{"order", id}}});
  else if (overrun_us < 0)
    doubts.push_back({"unpaid-before-deadline", {{"order", id}, {"left_ms", -overrun_us / 1000}}});
  else if (!facts.has_worked && order.other_assets.empty())
    doubts.push_back({"does-not-work-yet", {{"count", 1}}});
  else if (facts.clock.is_excused({owed, overrun_us}, *allowed_us) && !is_disowned(facts, order) &&
           !facts.clock.has_stopped_paying(owed.to - overrun_us, *allowed_us))
    doubts.push_back({"unpaid-while-stalled", {{"count", 1}, {"order", id}}});
  else
    return true;
  return false;
}

// An order that got another asset instead violates `exact-amounts`.
void no_lost_withdrawal(const PaymentFacts& facts, const OrderFacts& order, Claim& out) {
  if (!is_overdue(facts, order, out.doubts) || !order.other_assets.empty()) return;
  const std::string promise = order.accepted_us ? "accepted" : "paid";
  out.violations.push_back(about_order(facts, order, "lost", {{"promise", promise}}));
  if (!first_fault_us(facts.payments))
    out.violations.back().causes.emplace_back("lost-without-fault");
}

constexpr judge::Wording kLostWording[] = {
    {"lost",
     "lost: order {order}, [{asked_sat} sat][{asked} {unit}] to {address}, was reported as "
     "{promise}, but was "
     "never paid[; {causes}]",
     "Accept an order only after it is stored, and after each start continue every stored order "
     "that is not in a block yet."},
    {"lost-without-fault", "no fault was injected",
     "Recovery is not the cause. Read the service's log, and check that its wallet has enough "
     "coins."},
    {"unpaid-without-deadline",
     "order {order} was accepted and is not paid; without paid_within_s, it may still be paid",
     "Set a deadline for payments in the experiment file: `payment: {paid_within_s: 30}`."},
    {"unpaid-before-deadline",
     "order {order} was accepted and is not paid, but the run ended {left_ms} ms before its "
     "deadline",
     "Run the experiment again and let it finish."},
    {"does-not-work-yet",
     "the service does not work yet: it paid nothing, although no fault was injected, and "
     "{count#accepted order} passed the deadline",
     "Check that the service pays through the node at chain.rpc and that its wallet has coins."},
    {"unpaid-while-stalled",
     "{count#accepted order} passed the deadline unpaid while the machine stalled, including "
     "{order}",
     "Run the experiment again on a less busy machine, or with a lower load."},
};

// ---- answers-match-payments ----

void answers_match_payments(const PaymentFacts& facts, const OrderFacts& order, Claim& out) {
  const auto violate = [&](const char* code) {
    out.violations.push_back(about_order(facts, order, code));
  };
  const std::string& id = order.order->id;
  const bool is_unanswered = !order.only_refused() && !order.owed_since_us();
  if (!order.payments.empty()) {
    if (order.only_refused()) violate("refused-and-paid");
    if (order.reported_failed_us) violate("paid-but-told-failed");
    if (is_unanswered && order.refusals > 0)
      out.doubts.push_back({"paid-after-refusal", {{"order", id}}});
    if (order.attempts == 0) out.doubts.push_back({"paid-without-request", {{"order", id}}});
  } else if (order.last_status == PaymentStatus::Failed) {
    if (order.reported_paid_us && !order.taken_back_us) violate("paid-then-told-failed");
  } else if (is_unanswered && order.refusals > 0) {
    out.doubts.push_back({"refused-after-no-answer", {{"order", id}}});
  } else if (is_unanswered && order.attempts > 0) {
    out.doubts.push_back({"never-answered", {{"order", id}, {"error", order.last_error}}});
  }
}

constexpr judge::Wording kAnswerWording[] = {
    {"refused-and-paid",
     "refused-and-paid: order {order}, [{asked_sat} sat][{asked} {unit}] to {address}, was "
     "refused but paid: "
     "{causes}",
     "Refuse an order only if it can never be paid. While a transaction may be in flight, return "
     "a 5xx status, so that the client retries."},
    {"paid-but-told-failed",
     "paid-but-told-failed: order {order}, [{asked_sat} sat][{asked} {unit}] to {address}, was "
     "paid, but its "
     "status was reported as failed: {causes}",
     "Report an order as failed only when its transaction can never reach a block. Otherwise the "
     "customer retries and is paid twice. After an error, first ask the node for the "
     "transaction."},
    {"paid-then-told-failed",
     "paid-then-told-failed: order {order}, [{asked_sat} sat][{asked} {unit}] to {address}, was "
     "reported as paid "
     "and later as failed, and was never paid",
     "Report an order as paid only after its transaction is stored and broadcast. If that state "
     "is not final, remove it from `status.paid`."},
    {"paid-after-refusal", "order {order} was paid, but its only response was a rejection",
     "If that HTTP status means that the payment already exists, remove it from `refused`."},
    {"paid-without-request", "order {order} was paid, but no request is recorded", judge::kAltered},
    {"refused-after-no-answer",
     "order {order} was refused and is not paid, but an earlier request got no response and may "
     "still be paid",
     "Add `status`, so that the tool can ask the service for the order's final state."},
    {"never-answered",
     "order {order} got no definite response and is not paid; it may still be paid[; last error: "
     "{error}]",
     "Complete `accepted` and `refused`, and add `status` if the file has none. If the service "
     "never stored the order, make the request repeatable."},
    {"paid-orders-forgotten",
     "`status` no longer knew {count#order} that it had accepted or reported as paid, such as "
     "{order}",
     "Store an order's state before you report it, and keep it for as long as a client may "
     "retry."},
};

// ---- exact-amounts ----

// By how many digits the decimal point has moved; 0 if the amounts differ in another way.
std::size_t moved_digits(const std::string& asked, const std::string& paid) {
  if (asked.starts_with(paid)) return asked.size() - paid.size();
  const bool has_more_zeros =
      paid.starts_with(asked) && paid.find_first_not_of('0', asked.size()) == std::string::npos;
  return has_more_zeros ? paid.size() - asked.size() : 0;
}

void exact_amounts(const PaymentFacts& facts, const OrderFacts& order, Claim& out) {
  // Before the deadline, another asset may be gas that precedes the payment.
  if (std::vector<Finding> doubts;
      !order.other_assets.empty() && is_overdue(facts, order, doubts)) {
    const Arrival& first = order.other_assets.front();
    return out.violations.push_back(about_order(facts, order, "other-asset",
                                                {{"amount", first.transfer().amount.text()},
                                                 {"asset", first.transfer().asset},
                                                 {"txid", first.tx->txid}}));
  }
  const Amount& asked = order.order->amount;
  const bool is_right = order.paid <= asked && order.paid + facts.terms.fee_from_amount >= asked;
  if (order.payments.empty() || is_right || times_paid(facts, order) >= 2) return;
  out.violations.push_back(about_order(facts, order, "other-amount"));
  if (const std::size_t digits = moved_digits(asked.text(), order.paid.text()); digits > 0)
    out.violations.back().causes.push_back({"decimals-differ", {{"digits", digits}}});
}

constexpr judge::Wording kAmountWording[] = {
    {"other-amount",
     "other-amount: order {order}, [{asked_sat} sat][{asked} {unit}] to {address}, was paid "
     "[{paid_sat} sat][{paid} {unit}]: "
     "{causes}",
     "Pay the amount that was ordered, and never add a retry to it. If the fee is taken from it, "
     "set "
     "payment.fee_from_amount_sat."},
    {"decimals-differ", "the decimal point is off by {digits#digit}",
     "Convert amounts with the decimals of the asset that is paid. Check that the request's "
     "placeholder has the unit that the service expects."},
    {"other-asset",
     "other-asset: order {order}, {asked} {unit} to {address}, got {amount} of the asset {asset} "
     "instead, in {txid}",
     "Pay in the asset that was ordered. Check that the service and the chain driver name the same "
     "token."},
};

// ---- paid-in-time ----

// False if it was late. The deadline is for the node to have the payment: when a block follows is
// up to the run.
bool weigh_wait(const PaymentFacts& facts, const OrderFacts& order, std::int64_t from_us,
                const Sighting& seen, Claim& out) {
  const std::int64_t allowed_us = facts.terms.paid_within_us.value_or(judge::kForever);
  if (seen.seen_us - from_us <= allowed_us ||
      facts.clock.wait({from_us, seen.seen_us}, allowed_us).longest_us <= allowed_us)
    return true;
  const PaymentClock::Wait least = facts.clock.wait({from_us, seen.absent_us}, allowed_us);
  out.doubts.clear();
  if (least.overdue) {
    out.violations.push_back(about_order(
        facts, order, "paid-late",
        {{"waited_ms", least.longest_us / 1000}, {"paid_within_ms", allowed_us / 1000}}));
  } else {
    out.doubts.push_back({"perhaps-paid-late", {{"count", 1}, {"order", order.order->id}}});
  }
  return !least.overdue;
}

Claim timing_of(const PaymentFacts& facts, const OrderFacts& order) {
  Claim out{};
  std::optional<std::int64_t> owed_us = order.owed_since_us();
  if (!facts.payments.node || !owed_us || order.payments.empty()) return out;
  const Sighting seen = order.seen.value_or(Sighting{0, facts.payments.end_us});
  // It was paid before the fault that took it back, so only the second payment is timed.
  if (order.taken_back_us && *order.taken_back_us < seen.seen_us)
    owed_us = std::max(*owed_us, *order.taken_back_us);
  const auto lapses = facts.payments.node->lapses.find(order.order->id);
  if (!weigh_wait(facts, order, *owed_us, seen, out) || lapses == facts.payments.node->lapses.end())
    return out;
  // The deadline starts again when a payment is cancelled.
  for (const auto& [gone_us, back] : lapses->second) {
    if (!weigh_wait(facts, order, std::max(*owed_us, gone_us), back, out)) break;
  }
  return out;
}

std::optional<Claim> paid_in_time(const PaymentFacts& facts) {
  const std::string key = "system.payment.paid_within_s";
  if (facts.orders.empty()) return std::nullopt;
  if (!facts.terms.paid_within_us) return Claim::waived({}, key, Finding("no-deadline"));
  if (!facts.payments.node) return Claim::waived({}, key, Finding("times-not-recorded"));
  Claim out = Claim::shown({}, facts.orders.size());
  for (const OrderFacts& order : facts.orders) {
    if (order.state == OrderState::Late)
      out.violations.push_back(timing_of(facts, order).violations.front());
    if (order.state == OrderState::MaybeLate)
      count_doubt(out.doubts, timing_of(facts, order).doubts.front());
  }
  return out;
}

constexpr judge::Wording kTimeWording[] = {
    {"paid-late",
     "paid-late: order {order}, [{asked_sat} sat][{asked} {unit}] to {address}, was still unpaid "
     "after {waited_ms} "
     "ms, and {paid_within_ms} ms are allowed; it was then paid: {causes}",
     "Find what delays the payment, such as a lease or a retry interval, or set a longer "
     "payment.paid_within_s."},
    {"perhaps-paid-late",
     "{count#order} may have been paid late, including {order}: the machine stalled, or the "
     "payment came too close to its deadline",
     "Run the experiment again on a less busy machine, or set a longer payment.paid_within_s."},
    {"no-deadline", "the time that a payment took was not checked",
     "Set a deadline for payments in the experiment file: `payment: {paid_within_s: 30}`."},
    {"times-not-recorded", "these records do not say when each order was paid",
     "An earlier release made these records. Run the experiment again."},
};

// ---- from the rules to invariants ----

// Any doubt about the run's orders leaves each invariant open.
Claim open_if_doubted(const PaymentFacts& facts, Claim claim) {
  claim.doubts.assign(facts.doubts.begin(), facts.doubts.begin() + (facts.doubts.empty() ? 0 : 1));
  return claim;
}

template <OrderRule rule>
std::optional<Claim> of_each_order(const PaymentFacts& facts) {
  Claim out = Claim::shown({}, facts.payments.orders.size());
  for (const OrderFacts& order : facts.orders) rule(facts, order, out);
  return open_if_doubted(facts, std::move(out));
}

// A service may prune its books, and the chain has decided these orders. So this is no doubt.
std::optional<Claim> answers_with_note(const PaymentFacts& facts) {
  std::optional<Claim> out = of_each_order<answers_match_payments>(facts);
  const std::optional<NodeFacts>& node = facts.payments.node;
  if (out && node && !node->forgotten.empty()) {
    out->notes.push_back(
        {"paid-orders-forgotten",
         {{"count", node->forgotten.size()}, {"order", *node->forgotten.begin()}}});
  }
  return out;
}

std::optional<Claim> parts_return(const PaymentFacts& facts) {
  const Payments& payments = facts.payments;
  Claim out = Claim::shown({}, static_cast<std::uint64_t>(std::ranges::count(
                                   payments.faults, false, &JudgedFault::stays_down)));
  if (out.checked == 0) {
    const Finding why =
        payments.faults.empty() ? Finding("no-fault-injected") : Finding("no-part-restarted");
    out = Claim::waived({}, "faults", why);
  }
  for (const judge::Absence& absence : payments.absences) {
    if (!facts.orders.empty())
      out.add(judge::return_of(absence, payments.end_us, payments.deadlines));
  }
  return open_if_doubted(facts, std::move(out));
}

}  // namespace

OrderState state_of(const PaymentFacts& facts, const OrderFacts& order,
                    std::vector<Finding>& doubts) {
  using enum OrderState;
  Claim found{};
  for (const OrderRule rule :
       {no_duplicate_payment, no_lost_withdrawal, answers_match_payments, exact_amounts})
    rule(facts, order, found);
  doubts = std::move(found.doubts);
  const bool is_young = !order.payments.empty() && order.depth < facts.terms.confirmations;
  if (is_young) {
    doubts.push_back({"too-few-confirmations",
                      {{"order", order.order->id},
                       {"depth", order.depth},
                       {"wanted", facts.terms.confirmations}}});
  }
  if (!found.violations.empty()) return Wrong;
  if (!order.payments.empty()) {
    const Claim timing = timing_of(facts, order);
    if (!timing.violations.empty()) return Late;
    return !timing.doubts.empty() ? MaybeLate : is_young ? Open : Paid;
  }
  if (order.attempts == 0) return NotSent;
  if (!doubts.empty()) return Open;
  return order.only_refused() && !order.reported_paid_us ? Refused : Failed;
}

void register_order_claims(experiment::Registry& registry) {
  judge::add_claim_rule<PaymentFacts>(
      registry, "no-duplicate-payment",
      {of_each_order<no_duplicate_payment>, "No payment was made more than once."},
      kDuplicateWording);
  judge::add_claim_rule<PaymentFacts>(
      registry, "no-lost-withdrawal",
      {of_each_order<no_lost_withdrawal>, "Every payment that was accepted was made."},
      kLostWording);
  judge::add_claim_rule<PaymentFacts>(
      registry, "answers-match-payments",
      {answers_with_note,
       "No payment that was refused, or reported as failed, was made, and none that was reported "
       "as paid failed."},
      kAnswerWording);
  judge::add_claim_rule<PaymentFacts>(
      registry, "exact-amounts",
      {of_each_order<exact_amounts>,
       "Every payment arrived with the amount and in the asset that were requested."},
      kAmountWording);
  register_nonce_claims(registry);
  judge::add_claim_rule<PaymentFacts>(
      registry, "parts-return", {parts_return, "Every part that was killed served again in time."});
  judge::add_claim_rule<PaymentFacts>(registry, "paid-in-time", {paid_in_time}, kTimeWording);
}

}  // namespace roulette::chaos::workload::payments
