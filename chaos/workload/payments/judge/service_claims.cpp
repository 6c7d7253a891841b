// Whether the service works after its faults as well as it did before them.
//
// Invariant: an order that was pending during a fault, or just after one, may be refused or fail.
// Any other refusal or failure is compared with the time before the first fault, or with
// `success_percent`. Only that objective can be violated.
#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "chaos/judge/claim_rule.h"
#include "chaos/judge/success_rate.h"
#include "chaos/workload/payments/judge/payment_facts.h"

namespace roulette::chaos::workload::payments {
namespace {

using judge::Claim;
using judge::Finding;
using judge::Interval;

constexpr char kSuccessClaim[] = "orders-succeed";
// After a recovery, a service may refuse until it pays its first new order, but no longer than
// this.
constexpr std::int64_t kMostGraceUs = 5'000'000;
constexpr std::int64_t kFewestRequests = 3;  // that say something of an endpoint

struct OrderTally {
  std::int64_t orders = 0, unpaid = 0;

  void add(bool paid) {
    ++orders;
    unpaid += paid ? 0 : 1;
  }
  [[nodiscard]] bool is_below(std::uint32_t percent) const {
    return (orders - unpaid) * 100 < percent * orders;
  }
};

struct OrderGroups {
  OrderTally before;         // the first fault
  OrderTally calm;           // since then, outside faults and holds
  OrderTally with_held;      // the same, and those during holds
  OrderTally whole_run;      // outside faults and holds, from `warm_us` on
  std::int64_t warm_us = 0;  // the start has the grace of a recovery
  bool ends_unpaid = false;  // no order was paid that is as new as the newest unpaid one
  // `calm` and `with_held`, by the number of outages that had begun.
  std::vector<judge::Attempts> calm_by_recovery, with_held_by_recovery;
};

// Nothing for an order that another finding or doubt is about.
std::optional<bool> was_paid(const OrderFacts& order) {
  using enum OrderState;
  if (!order.pending || order.state == Open || order.state == Wrong) return std::nullopt;
  return order.state == Paid || order.state == MaybeLate || order.state == Late;
}

using Periods = judge::TimeSpans<bool>;

Periods faults_with_grace(const PaymentFacts& facts) {
  const Payments& payments = facts.payments;
  std::vector<Periods::Entry> out;
  for (const auto [from_us, to_us] : outages_of(payments)) {
    const auto paid = facts.paid_requested_us.lower_bound(to_us);
    const std::int64_t grace_us = paid == facts.paid_requested_us.end() ? 0 : *paid - to_us - 1;
    out.emplace_back(Interval{from_us, to_us + std::clamp(grace_us, kLeastGraceUs, kMostGraceUs)},
                     true);
  }
  return Periods(std::move(out));
}

// A wallet may run out of confirmed coins while no block is mined.
Periods holds_with_grace(const Payments& payments) {
  std::vector<Periods::Entry> out;
  for (const MiningHold& hold : payments.chain.holds)
    out.emplace_back(Interval{hold.from_us, hold.until_us + kLeastGraceUs}, true);
  return Periods(std::move(out));
}

// A failure shows only later. So the baseline ends with the last order that was paid before the
// fault, and has none that the fault may have hit.
std::int64_t baseline_ends_us(const PaymentFacts& facts, std::int64_t fault_us) {
  std::int64_t out = -1;
  for (const OrderFacts& order : facts.orders) {
    if (was_paid(order) == true && order.pending->to < fault_us)
      out = std::max(out, order.pending->from);
  }
  return out;
}

// When the first order was sent, or the first that was paid.
std::int64_t first_order_us(const PaymentFacts& facts, bool only_paid) {
  std::int64_t out = judge::kForever;
  for (const OrderFacts& order : facts.orders) {
    const std::optional<bool> paid = was_paid(order);
    if (paid && (*paid || !only_paid)) out = std::min(out, order.pending->from);
  }
  return out;
}

OrderGroups group_orders(const PaymentFacts& facts) {
  const Payments& payments = facts.payments;
  const std::int64_t fault_us = first_fault_us(payments).value_or(0);
  const std::int64_t baseline_us = baseline_ends_us(facts, fault_us);
  // Refusals while a service warms up do not show that it declines orders by design.
  const std::int64_t first_paid_us = first_order_us(facts, true);
  const Periods faults = faults_with_grace(facts), holds = holds_with_grace(payments);
  const std::vector<Interval> outages = outages_of(payments);
  OrderGroups out;
  out.calm_by_recovery = out.with_held_by_recovery =
      std::vector<judge::Attempts>(outages.size() + 1);
  out.warm_us = std::min(first_paid_us - kMostGraceUs, first_order_us(facts, false)) + kMostGraceUs;
  std::int64_t last_paid_us = -1, last_unpaid_us = -1;
  for (const OrderFacts& order : facts.orders) {
    const std::optional<bool> paid = was_paid(order);
    if (!paid) continue;
    const auto [from_us, to_us] = *order.pending;
    std::int64_t& last_us = *paid ? last_paid_us : last_unpaid_us;
    last_us = std::max(last_us, from_us);
    if (first_paid_us <= from_us && from_us <= baseline_us) out.before.add(*paid);
    if (!faults.touching(from_us, to_us).empty()) continue;
    const bool is_held = !holds.touching(from_us, to_us).empty();
    if (!is_held && from_us >= out.warm_us) out.whole_run.add(*paid);
    if (from_us < fault_us) continue;
    const auto recovery = static_cast<std::size_t>(
        std::ranges::upper_bound(outages, from_us, {}, &Interval::from) - outages.begin());
    out.with_held.add(*paid);
    out.with_held_by_recovery[recovery].add(!*paid);
    if (is_held) continue;
    out.calm.add(*paid);
    out.calm_by_recovery[recovery].add(!*paid);
  }
  out.ends_unpaid = last_unpaid_us > last_paid_us;
  return out;
}

// Where every order was paid before, one that is not needs an explanation. Otherwise this is the
// one-sided z-test of two proportions at 5%, whose z squared is 2.7.
bool is_shortfall(const OrderTally& before, const OrderTally& after) {
  if (before.unpaid == 0) return after.unpaid > 0;
  const auto real = [](std::int64_t number) { return static_cast<double>(number); };
  const double excess = real(after.unpaid * before.orders - before.unpaid * after.orders);
  const std::int64_t orders = before.orders + after.orders, unpaid = before.unpaid + after.unpaid;
  return excess > 0 &&
         excess * excess * real(10 * orders) >
             real(27 * before.orders * after.orders) * real(unpaid * (orders - unpaid));
}

// Of the orders since `from_us`, which are below the objective.
Claim missed_objective(const Payments& payments, std::uint32_t percent, const OrderTally& tally,
                       std::int64_t from_us, bool is_decisive) {
  const Finding missed("success-below-objective",
                       {{"unpaid", tally.unpaid}, {"orders", tally.orders}, {"percent", percent}});
  const Interval time{from_us, payments.end_us};
  if (payments.deadlines.is_in_doubt({time, time.to - time.from}))
    return Claim::open(kSuccessClaim, judge::missed_while_stalled(missed));
  return is_decisive && judge::is_below_beyond_chance(tally.orders, tally.unpaid, percent)
             ? Claim::violated(kSuccessClaim, missed)
             : Claim::open(kSuccessClaim, missed);
}

Claim fewer_paid(const OrderTally& before, const OrderTally& after) {
  return Claim::open(kSuccessClaim,
                     Finding("fewer-orders-paid", {{"unpaid", after.unpaid},
                                                   {"orders", after.orders},
                                                   {"unpaid_before", before.unpaid},
                                                   {"orders_before", before.orders}}));
}

// The orders after other recoveries must not outweigh those after one.
std::optional<Claim> doubt_of_one_recovery(const Terms& terms, const OrderTally& before,
                                           const std::vector<judge::Attempts>& recoveries) {
  if (const auto percent = terms.success_percent) {
    const auto bad = judge::recovery_below(*percent, recoveries);
    if (!bad) return std::nullopt;
    return Claim::open(kSuccessClaim, Finding("recovery-below-objective", {{"unpaid", bad->failed},
                                                                           {"orders", bad->all},
                                                                           {"percent", *percent}}));
  }
  const auto bad = judge::doubtful_recovery(
      {static_cast<std::uint64_t>(before.orders), static_cast<std::uint64_t>(before.unpaid)},
      recoveries);
  if (!bad) return std::nullopt;
  return fewer_paid(before,
                    {static_cast<std::int64_t>(bad->all), static_cast<std::int64_t>(bad->failed)});
}

Claim success_since_fault(const Payments& payments, const Terms& terms, const OrderGroups& groups) {
  // A sequence of faults is one long hold, which must not excuse every order.
  const bool is_calm = groups.calm.orders >= judge::kLeastSample;
  const OrderTally& after = is_calm ? groups.calm : groups.with_held;
  const auto percent = terms.success_percent;
  if (after.orders == 0) {
    const Finding unmeasured("no-order-outside-faults");
    // A fault excuses refusals only if they were seen to end.
    if (percent || groups.ends_unpaid) return Claim::open(kSuccessClaim, unmeasured);
    return Claim::waived(kSuccessClaim, "workload.duration_s", unmeasured);
  }
  if (!percent && is_shortfall(groups.before, after)) return fewer_paid(groups.before, after);
  // The restarts of earlier runs may have spoilt this run's baseline too.
  if (!percent && after.unpaid > 0 && payments.node && payments.node->earlier_compared > 0) {
    return Claim::open(
        kSuccessClaim,
        Finding("orders-unpaid-in-series", {{"unpaid", after.unpaid}, {"orders", after.orders}}));
  }
  const std::int64_t fault_us = first_fault_us(payments).value_or(0);
  if (percent && after.is_below(*percent))
    return missed_objective(payments, *percent, after, fault_us, is_calm);
  auto recoveries = is_calm ? groups.calm_by_recovery : groups.with_held_by_recovery;
  if (const auto doubt = doubt_of_one_recovery(terms, groups.before, recoveries)) return *doubt;
  // Nor may a hold excuse the orders of the last recovery, if too few came after it.
  if (std::cmp_less(recoveries.back().all, judge::kLeastSample))
    recoveries.back() = groups.with_held_by_recovery.back();
  if (const auto doubt = doubt_of_one_recovery(terms, groups.before, recoveries)) return *doubt;
  if (recoveries.back().all > 0) return Claim::shown(kSuccessClaim, after.orders);
  const Finding unmeasured("few-requests-after-recovery");
  return groups.ends_unpaid ? Claim::open(kSuccessClaim, unmeasured)
                            : Claim::waived(kSuccessClaim, "workload.duration_s", unmeasured);
}

// The objective holds since the first fault, and also for the run as a whole.
Claim success_claim(const PaymentFacts& facts) {
  const Payments& payments = facts.payments;
  const Terms& terms = facts.terms;
  const OrderGroups groups = group_orders(facts);
  Claim out = success_since_fault(payments, terms, groups);
  const auto percent = terms.success_percent;
  if (!percent || out.state() == judge::ClaimState::Violated ||
      groups.whole_run.orders < judge::kLeastSample || !groups.whole_run.is_below(*percent))
    return out;
  return missed_objective(payments, *percent, groups.whole_run, groups.warm_us, true);
}

// A run without a fault of its own still follows the faults and restarts of its series.
std::optional<Finding> unpaid_in_later_run(const PaymentFacts& facts) {
  const Payments& payments = facts.payments;
  if (!payments.node || payments.node->earlier_compared == 0) return std::nullopt;
  const OrderTally tally = group_orders(facts).whole_run;
  if (tally.unpaid == 0) return std::nullopt;
  return Finding("orders-unpaid-in-later-run",
                 {{"unpaid", tally.unpaid}, {"orders", tally.orders}});
}

// A run with neither a fault nor the objective has this claim only if it follows other runs and
// left orders unpaid.
std::optional<Claim> orders_succeed(const PaymentFacts& facts) {
  if (facts.orders.empty()) return std::nullopt;
  if (first_fault_us(facts.payments) || facts.terms.success_percent) return success_claim(facts);
  const std::optional<Finding> doubt = unpaid_in_later_run(facts);
  return doubt ? std::optional(Claim::open(kSuccessClaim, *doubt)) : std::nullopt;
}

constexpr judge::Wording kSuccessWording[] = {
    {"success-below-objective",
     "{unpaid} of {orders#order} outside faults were refused or failed, but {percent}% must be "
     "paid",
     "Read the service's log to see why it does not pay them, or lower payment.success_percent."},
    {"recovery-below-objective",
     "after one recovery, {unpaid} of {orders#order} were refused or failed, but {percent}% must "
     "be paid. The run as a whole met that objective",
     "Read the service's log from each restart on. If these are few orders, use a longer load."},
    {"fewer-orders-paid",
     "after a recovery, {unpaid} of {orders#order} were refused or failed; before the first "
     "fault, {unpaid_before} of {orders_before}",
     "Read the service's log to see why it pays fewer orders. If it declines some by design, set "
     "payment.success_percent, and let the load last well beyond the last recovery."},
    {"orders-unpaid-in-later-run",
     "{unpaid} of {orders#order} were refused or failed without a fault. An earlier run may have "
     "caused that",
     "Read the service's log to see why it does not pay them. If it declines some by design, set "
     "payment.success_percent."},
    {"orders-unpaid-in-series",
     "after recovery, {unpaid} of {orders#order} were refused or failed. So were some before the "
     "first fault, but an earlier run may have caused that",
     "Read the service's log to see why it does not pay them. If it declines some by design, set "
     "payment.success_percent."},
    {"no-order-outside-faults", "no order shows how often the service pays outside faults",
     "Use a longer `duration_s`, or inject the last fault earlier."},
};

struct EndpointRecord {
  bool served_before = false, served_after = false;
  std::int64_t requests_after = 0, last_request_us = 0;
};

// Clients fail over, so the orders do not show a replica that only returns errors. Where one did
// not serve before the faults either, they may take turns.
std::vector<Finding> silent_endpoints(const Payments& payments, const Interval& faults) {
  std::map<std::string, EndpointRecord> endpoints;
  for (const Attempt& attempt : payments.attempts) {
    EndpointRecord& one = endpoints[attempt.endpoint];
    const bool served = attempt.outcome == AttemptOutcome::Accepted;
    if (attempt.ended_us < faults.from) one.served_before = one.served_before || served;
    if (attempt.sent_us < faults.to) continue;
    one.served_after = one.served_after || served;
    ++one.requests_after;
    one.last_request_us = std::max(one.last_request_us, attempt.sent_us);
  }
  std::vector<Finding> out;
  for (const auto& [name, one] : endpoints) {
    if (!one.served_before || endpoints.size() == 1) return {};
    if (!one.served_after && one.requests_after >= kFewestRequests &&
        one.last_request_us > faults.to + kMostGraceUs)
      out.push_back(
          Finding("endpoint-not-serving", {{"endpoint", name}, {"count", one.requests_after}}));
  }
  return out;
}

// A longer run does not help if a part never came back.
Finding nothing_paid_since_recovery(const Payments& payments) {
  Finding out("nothing-paid-after-recovery");
  for (const judge::Absence& absence : payments.absences) {
    if (absence.back_us) continue;
    const std::int64_t away_ms = (payments.end_us - absence.gone_us) / 1000;
    return out.because({"part-not-back", {{"part", absence.part}, {"away_ms", away_ms}}});
  }
  return out;
}

std::optional<Claim> service_returns(const PaymentFacts& facts) {
  const Payments& payments = facts.payments;
  const std::optional<std::int64_t> fault_us = first_fault_us(payments);
  if (!fault_us || facts.orders.empty()) return std::nullopt;
  Interval faults{*fault_us, *fault_us};
  for (const Interval& outage : outages_of(payments)) faults.to = std::max(faults.to, outage.to);
  Claim out = Claim::shown({}, 1);
  // Without any payment after the fault, `nothing-paid-after-fault` says so.
  if (facts.confirmed_after_faults > 0 &&
      facts.paid_requested_us.lower_bound(faults.to) == facts.paid_requested_us.end())
    out.doubts.push_back(nothing_paid_since_recovery(payments));
  if (std::ranges::none_of(payments.faults, &JudgedFault::stays_down))
    std::ranges::move(silent_endpoints(payments, faults), std::back_inserter(out.doubts));
  return out;
}

constexpr judge::Wording kReturnWording[] = {
    {"nothing-paid-after-recovery",
     "no order was requested and paid after the last recovery[: {causes}]",
     "Use a longer `duration_s`, or inject the last fault earlier."},
    {"endpoint-not-serving",
     "{endpoint} accepted orders before the first fault, and none of its {count#request} after "
     "the last recovery",
     "Read that replica's log, and give its part a readiness probe that fails while it cannot "
     "serve."},
};

}  // namespace

void register_service_claims(experiment::Registry& registry) {
  judge::add_claim_rule<PaymentFacts>(registry, kSuccessClaim, {orders_succeed}, kSuccessWording);
  judge::add_claim_rule<PaymentFacts>(registry, "service-returns", {service_returns},
                                      kReturnWording);
}

}  // namespace roulette::chaos::workload::payments
