// Decides how long a run on a user's system goes on: it waits for orders that are still open, and
// gives up early when nothing works.
//
// Invariant: an order is open until it is in a block or reported as failed and, where the file has
// a `status`, until the service reports it as paid or failed: a job queue may run an open order
// again. Time during which blocks are held counts towards no limit. It sends nothing itself.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "chaos/workload/payments/judge/payment_records.h"
#include "chaos/workload/payments/payment_plan.h"
#include "common/base/time.h"

namespace roulette::chaos::workload::payments {

class OpenOrders {
 public:
  struct View {
    std::function<Instant()> now;
    std::function<Duration(Instant since)> held_since;
    std::function<const std::vector<Order>&()> asked, accepted;
    std::function<bool(const Order&)> in_block;
    std::function<bool(const Order&)> is_disowned = [](const Order&) { return false; };
  };
  OpenOrders(const PayoutPlan& plan, View view);

  // See Workload::watch_stalls(). While stalls explain an overdue order, look() then wants the
  // later orders by which the judge can tell a lost order from a late one.
  void watch_stalls(std::function<Duration()> stalled);
  // Its deadline begins now, also after the load.
  void accepted(const Order& order);
  // A part is back, or a message was lost.
  void recovered();
  // Without a fault, the run may then end as soon as no order is open.
  void skip_late_watch() { watches_late_ = false; }
  // Again and again, while the load goes on after the last hold of a sequence. Only the first
  // `count` orders can have met a fault. The watch for late work begins when these and the next two
  // are closed.
  void watch_first(std::size_t count);
  // True when the answer differs from the last one for its order, and so should be recorded.
  [[nodiscard]] bool heard(const StatusAnswer& answer);

  [[nodiscard]] std::optional<PaymentStatus> reported(
      const Order& order) const;  // the newest answer
  // The time since then, or since the last recovery if that is later, without holds.
  [[nodiscard]] Duration fault_free_since(Instant since) const;
  // By how much an order may now be late before the judge is sure that no stall is to blame.
  [[nodiscard]] Duration excused_by_stalls() const;
  // How long a new order may take to reach a block.
  [[nodiscard]] Duration success_limit() const;

  // The newest accepted orders that the service has not reported as paid or failed.
  [[nodiscard]] std::vector<Order> recent() const;

  struct Look {
    std::vector<Order> open;
    bool over = false;         // the run may end
    bool wants_order = false;  // the caller sends one new order
    std::string gave_up;       // why it ends with open orders
  };
  // After the load, again and again.
  [[nodiscard]] Look look();
  // No look() is later than this after the first one without being `over`, holds aside.
  [[nodiscard]] Duration longest_wait() const;

  // From the start of the load, again and again: why going on is pointless. `rejecting`: the
  // service answers and says no, or no more orders are coming.
  [[nodiscard]] std::optional<std::string> hopeless(bool rejecting);

 private:
  [[nodiscard]] Duration running_since(Instant since) const;
  [[nodiscard]] std::vector<Order> open_now() const;
  void note_closing(const std::vector<Order>& open);
  // An overdue order that only stalls excuse; null if there is none.
  [[nodiscard]] const Order* excused_order(const std::vector<Order>& open) const;
  void follow_later_orders(const Order& overdue, Look& look);
  [[nodiscard]] bool anything_paid();
  [[nodiscard]] Duration open_limit() const;
  [[nodiscard]] Duration payment_limit() const;
  [[nodiscard]] Duration watch_after_recovery() const;

  View view_;
  bool has_status_;
  std::optional<Duration> paid_within_;
  std::function<Duration()> stalled_ = [] { return Duration{}; };
  Duration stalled_at_start_{}, stalled_at_recovery_{};
  Duration wait_for_open_, block_interval_;
  std::map<std::string, PaymentStatus> reported_;
  std::optional<Instant> began_, first_accepted_, waits_since_, last_recovery_, last_closed_;
  std::map<std::string, Instant> accepted_at_;
  std::optional<std::size_t> first_later_;  // of View::asked: the first that look() has wanted
  std::int64_t unpaid_later_ = 0;           // how many of them were sent before any was paid
  Instant next_later_;
  std::size_t watched_ = SIZE_MAX;  // of View::asked; `last_closed_` is about these
  bool paid_ = false, watches_late_ = true;
};

}  // namespace roulette::chaos::workload::payments
