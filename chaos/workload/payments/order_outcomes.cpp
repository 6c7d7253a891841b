// See order_outcomes.h.
#include "chaos/workload/payments/order_outcomes.h"

#include <algorithm>
#include <utility>

namespace roulette::chaos::workload::payments {
namespace {

// Bitcoin Core accepts 25 unconfirmed ancestors (-limitancestorcount). The rest is left for orders
// that have no response yet, and for those that a fault sends itself.
constexpr std::size_t kMostUnconfirmed = 20;
constexpr std::size_t kOrdersOfOneCell = 3;
constexpr std::size_t kCrowd = 6;  // unconfirmed payments; `chain.fund` gives a wallet 20 coins
constexpr Duration kBetweenFullLooks = milliseconds(250);
constexpr std::size_t kBacklog = 4;
constexpr std::int64_t kLeastCapacity = 2;  // a batch needs two orders
constexpr Duration kLatePayment = seconds(2);
constexpr Duration kBeyondDeadline = seconds(10);

}  // namespace

OrderOutcomes::OrderOutcomes(const PayoutPlan& plan, View view)
    : view_(std::move(view)),
      has_status_(plan.payment.status.has_value()),
      half_deadline_(milliseconds(500) *
                     plan.payment.paid_within_s.value_or(plan.payment.wait_for_open_s)) {
  if (const auto& within_s = plan.payment.paid_within_s) paid_within_ = seconds(*within_s);
}

Outcomes OrderOutcomes::look() {
  const Instant now = view_.now();
  const bool full = now >= next_full_look_;
  if (full) next_full_look_ = now + kBetweenFullLooks;
  const std::vector<Order>& orders = view_.asked();
  followed_.resize(orders.size());
  asked_ = orders.size();
  unconfirmed_ = unpaid_ = 0;
  Outcomes out;
  for (std::size_t i = 0; i < orders.size(); ++i) {
    Followed& followed = followed_[i];
    if (followed.settled && !full) continue;
    const State state = view_.state(orders[i]);
    const bool paid = state.offered > 0;
    const bool failed = state.reported == PaymentStatus::Failed;
    const bool owed = state.accepted && !failed && !paid;
    const bool unreported =
        has_status_ && state.accepted && paid && state.reported != PaymentStatus::Paid;
    if (paid && followed.owed_since && now - *followed.owed_since >= kLatePayment)
      late_payment_ = now;
    followed.owed_since = owed ? std::optional(followed.owed_since.value_or(now)) : std::nullopt;
    followed.settled = (state.in_block && !unreported) || (failed && !paid);
    if (paid) newest_success_ = std::max(newest_success_.value_or(Instant{}), state.requested);
    if (paid && !std::exchange(followed.was_paid, true)) note_first_payment(state.requested);
    if (!paid && !failed && !state.declined) ++unpaid_;
    last_request_ = std::max(last_request_, state.requested);
    if (owed) out.unfinished.push_back(state.requested);
    if (unreported) out.unreported.push_back(state.requested);
    if (owed || (paid && !state.in_block)) ++unconfirmed_;
    if (violation_.empty()) check(orders[i], state, followed);
  }
  owed_ = out.unfinished.size();
  out.newest_success = newest_success_;
  out.admits_fault = unconfirmed_ + kOrdersOfOneCell <= kMostUnconfirmed;
  out.is_crowded = unconfirmed_ - owed_ >= kCrowd;
  out.violation = violation_;
  return out;
}

// A service that pays several orders at once shows no time at all for the later ones.
void OrderOutcomes::note_first_payment(Instant requested) {
  const Instant now = view_.now();
  const Duration took = now - std::max(requested, std::exchange(last_payment_, now));
  quickest_ = std::min(quickest_.value_or(took), took);
}

void OrderOutcomes::check(const Order& order, const State& state, const Followed& followed) {
  const std::string name = "order " + order.id;
  if (state.offered > order.amount) {
    violation_ = name + " was paid more than its amount";
  } else if (state.offered > 0 && state.reported == PaymentStatus::Failed) {
    violation_ = name + " was paid, and reported as failed";
  } else if (followed.owed_since && paid_within_ &&
             view_.fault_free_since(std::max(*followed.owed_since, late_payment_)) >=
                 *paid_within_ + std::max(kBeyondDeadline, view_.excused_by_stalls())) {
    violation_ = name + " was accepted, and not paid within paid_within_s";
  }
}

bool OrderOutcomes::has_backlog() const {
  return owed_ + (view_.asked().size() - asked_) >= kBacklog;
}

bool OrderOutcomes::is_saturated() const {
  const std::size_t unseen = view_.asked().size() - asked_;
  const auto unpaid = static_cast<std::int64_t>(unpaid_ + unseen);
  if (unpaid < kLeastCapacity || (quickest_ && *quickest_ * unpaid < half_deadline_)) return false;
  const Duration silence = view_.now() - std::max(last_request_, last_payment_);
  return unseen > 0 || silence < std::max(half_deadline_, quickest_.value_or(Duration{}) * 2);
}

bool OrderOutcomes::has_room() const {
  return unconfirmed_ + (view_.asked().size() - asked_) < kMostUnconfirmed;
}

}  // namespace roulette::chaos::workload::payments
