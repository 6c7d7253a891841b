// See open_orders.h.
#include "chaos/workload/payments/open_orders.h"

#include <algorithm>
#include <set>
#include <span>
#include <utility>

#include "chaos/judge/deadlines.h"
#include "chaos/judge/progress.h"

namespace roulette::chaos::workload::payments {
namespace {

// A service that has just recovered, or has just closed an order, may still send a transaction.
constexpr Duration kLateWork = seconds(10);
constexpr Duration kLastBlocks = seconds(10);   // for what was paid at the last moment
constexpr Duration kBeyondStalls = seconds(2);  // more may follow until the records are closed
constexpr Duration kLeastPaymentWait = seconds(45);
constexpr std::size_t kRecentOrders = 64;
// A fault may leave damage, such as a second worker, that only new orders meet. A batch needs two.
constexpr std::size_t kWatchedAfterFaults = 2;
// The last step of progress ends when the next order is sent. Some orders may be refused.
constexpr std::int64_t kLaterPayments = judge::kProgressSteps + 1;
constexpr std::int64_t kMostLaterOrders = 2 * kLaterPayments;
constexpr Duration kBeyondJudge = seconds(1);  // whose deadline may be a little later
constexpr Duration kBeyondStep = milliseconds(50);
constexpr Duration kOnlyRejections = seconds(10);
constexpr Duration kOnlyOutage = seconds(45);  // the service may be starting behind a proxy

std::string whole_seconds(Duration time) {
  return std::to_string(time.us / 1'000'000) + " s";
}

}  // namespace

OpenOrders::OpenOrders(const PayoutPlan& plan, View view)
    : view_(std::move(view)),
      has_status_(plan.payment.status.has_value()),
      wait_for_open_(seconds(plan.payment.wait_for_open_s)),
      block_interval_(milliseconds(plan.chain.mine_every_ms)) {
  if (plan.payment.paid_within_s) paid_within_ = seconds(*plan.payment.paid_within_s);
}

void OpenOrders::watch_stalls(std::function<Duration()> stalled) {
  stalled_ = std::move(stalled);
  stalled_at_start_ = stalled_at_recovery_ = stalled_();
}

void OpenOrders::accepted(const Order& order) {
  accepted_at_.emplace(order.id, view_.now());
  if (first_later_) waits_since_ = view_.now();
}

void OpenOrders::recovered() {
  last_recovery_ = view_.now();
  stalled_at_recovery_ = stalled_();
}

// At least what Deadlines::is_in_doubt() allows.
Duration OpenOrders::excused_by_stalls() const {
  return (stalled_() - stalled_at_recovery_) * judge::kCostOfStall + kBeyondStalls +
         std::min(stalled_at_recovery_ - stalled_at_start_, microseconds(judge::kBacklogUs));
}

Duration OpenOrders::running_since(Instant since) const {
  return (view_.now() - since) - view_.held_since(since);
}

Duration OpenOrders::open_limit() const {
  return paid_within_ ? std::max(wait_for_open_, *paid_within_ + kLastBlocks) : wait_for_open_;
}

Duration OpenOrders::payment_limit() const {
  const Duration promised =
      paid_within_ ? std::max(kLeastPaymentWait, *paid_within_ + kLastBlocks) : wait_for_open_;
  return promised + block_interval_;
}

Duration OpenOrders::watch_after_recovery() const {
  return std::max(paid_within_.value_or(kLateWork), kLateWork);
}

Duration OpenOrders::longest_wait() const {
  return std::max(open_limit(), watch_after_recovery()) + kLateWork +
         (paid_within_ ? open_limit() * kMostLaterOrders : Duration{});
}

bool OpenOrders::heard(const StatusAnswer& answer) {
  const auto [known, first] = reported_.try_emplace(answer.order, answer.reported);
  return std::exchange(known->second, answer.reported) != answer.reported || first;
}

std::optional<PaymentStatus> OpenOrders::reported(const Order& order) const {
  const auto known = reported_.find(order.id);
  return known == reported_.end() ? std::nullopt : std::optional(known->second);
}

Duration OpenOrders::fault_free_since(Instant since) const {
  return running_since(std::max(since, last_recovery_.value_or(since)));
}

Duration OpenOrders::success_limit() const {
  return (paid_within_ ? *paid_within_ + kLastBlocks : wait_for_open_) + block_interval_;
}

std::vector<Order> OpenOrders::recent() const {
  const std::vector<Order>& accepted = view_.accepted();
  std::vector<Order> out;
  for (std::size_t i = accepted.size() - std::min(accepted.size(), kRecentOrders);
       i < accepted.size(); ++i) {
    const auto known = reported_.find(accepted[i].id);
    if (known == reported_.end() || known->second == PaymentStatus::Open)
      out.push_back(accepted[i]);
  }
  return out;
}

bool OpenOrders::anything_paid() {
  const std::vector<Order>& asked = view_.asked();
  paid_ = paid_ || std::any_of(asked.begin(), asked.end(), view_.in_block);
  return paid_;
}

// An order that was neither accepted nor paid, and that `status` does not know, is not waited for.
std::vector<Order> OpenOrders::open_now() const {
  std::set<std::string> accepted;
  for (const Order& order : view_.accepted()) accepted.insert(order.id);
  std::vector<Order> out;
  for (const Order& order : view_.asked()) {
    const auto known = reported_.find(order.id);
    const bool heard_of = known != reported_.end();
    if (heard_of && known->second == PaymentStatus::Failed) continue;
    const bool reported_paid = heard_of && known->second == PaymentStatus::Paid;
    if (view_.in_block(order) ? has_status_ && !reported_paid
                              : heard_of || accepted.contains(order.id))
      out.push_back(order);
  }
  return out;
}

void OpenOrders::watch_first(std::size_t count) {
  watched_ = count + kWatchedAfterFaults;
  note_closing(open_now());
}

// `open` is in the order of View::asked. A later order that outlasts the watch gets one too.
void OpenOrders::note_closing(const std::vector<Order>& open) {
  if (!open.empty() && last_closed_ && running_since(*last_closed_) >= kLateWork)
    watched_ = SIZE_MAX;
  const std::vector<Order>& asked = view_.asked();
  const auto watched = std::span(asked).first(std::min(watched_, asked.size()));
  if (!open.empty() && std::ranges::find(watched, open.front().id, &Order::id) != watched.end())
    last_closed_.reset();
  else if (!last_closed_)
    last_closed_ = view_.now();
}

const Order* OpenOrders::excused_order(const std::vector<Order>& open) const {
  const auto found = std::ranges::find_if(open, [this](const Order& order) {
    if (!paid_within_ || !accepted_at_.contains(order.id) || view_.in_block(order)) return false;
    const Duration overrun = fault_free_since(accepted_at_.at(order.id)) - *paid_within_;
    return overrun > kBeyondJudge && overrun + kBeyondStalls < excused_by_stalls();
  });
  return found == open.end() ? nullptr : &*found;
}

// As far apart as judge::shows_progress() needs them. Once the service pays them, each waits for
// the payment of the one before.
void OpenOrders::follow_later_orders(const Order& overdue, Look& look) {
  const std::vector<Order>& asked = view_.asked();
  if (!first_later_) first_later_ = asked.size();
  const auto later = std::span(asked).subspan(*first_later_);
  const std::int64_t paid = std::ranges::count_if(later, view_.in_block);
  if (paid == 0) unpaid_later_ = std::ssize(later);
  const std::int64_t overlapping = std::max<std::int64_t>(unpaid_later_ - 1, 0);
  const std::int64_t needed = view_.is_disowned(overdue) ? 1 : kLaterPayments + overlapping;
  look.over = paid >= needed || unpaid_later_ >= kLaterPayments;
  const bool is_owed =
      paid > 0 && look.open.back().id == later.back().id && !view_.in_block(later.back());
  look.wants_order =
      !look.over && !is_owed && view_.now() >= next_later_ && std::ssize(later) < kMostLaterOrders;
  if (look.wants_order)
    next_later_ =
        view_.now() + microseconds(paid_within_->us / judge::kProgressSteps) + kBeyondStep;
}

OpenOrders::Look OpenOrders::look() {
  const Instant now = view_.now();
  if (!waits_since_) waits_since_ = now;
  Look out{open_now(), false, false, ""};
  note_closing(out.open);
  if (last_recovery_ && running_since(*last_recovery_) < watch_after_recovery()) return out;
  if (out.open.empty()) {
    const bool watches = has_status_ && (watches_late_ || last_recovery_);
    out.over = !watches || running_since(last_closed_.value_or(now)) >= kLateWork;
    return out;
  }
  if (const Order* excused = excused_order(out.open)) follow_later_orders(*excused, out);
  if (out.over) return out;
  // An order that is unpaid after its deadline is lost: waiting longer would hide that.
  const bool overdue =
      paid_within_ && !std::all_of(out.open.begin(), out.open.end(), view_.in_block);
  Duration limit = overdue || !anything_paid() ? payment_limit() : open_limit();
  limit = std::min(limit, open_limit());
  out.over = running_since(*waits_since_) >= limit;
  if (out.over) {
    out.gave_up = "orders still open " + whole_seconds(limit) +
                  " after the load: " + std::to_string(out.open.size());
  }
  return out;
}

std::optional<std::string> OpenOrders::hopeless(bool rejecting) {
  const Instant now = view_.now();
  if (!began_) began_ = now;
  if (view_.accepted().empty()) {
    const Duration limit = rejecting ? kOnlyRejections : kOnlyOutage;
    if (view_.asked().empty() || now - *began_ < limit) return std::nullopt;
    return "the service accepted no order in " + whole_seconds(now - *began_);
  }
  if (!first_accepted_) first_accepted_ = now;
  if (now - *first_accepted_ < payment_limit() || anything_paid()) return std::nullopt;
  return "no payment reached this chain within " + whole_seconds(payment_limit()) +
         " of the first accepted order: check that the service pays on the node of chain.rpc and "
         "that its wallet has coins";
}

}  // namespace roulette::chaos::workload::payments
