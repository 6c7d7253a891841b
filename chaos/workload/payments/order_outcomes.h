// What has become of the orders of a run so far, for a sequence of faults.
//
// Invariant: an order has succeeded only if the node shows its payment, in the mempool or a block.
// A violation that is reported here only ends the run early: the judge decides from the records.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "chaos/workload/payments/judge/payment_records.h"
#include "chaos/workload/payments/payment_plan.h"
#include "chaos/workload/workload.h"

namespace roulette::chaos::workload::payments {

class OrderOutcomes {
 public:
  struct State {
    Instant requested{};
    bool accepted = false, in_block = false;
    std::optional<PaymentStatus> reported = {};  // the newest answer of `status`
    Amount offered = {};                         // in blocks and in the mempool
    bool declined = false;                       // refused, or reported as failed
  };
  struct View {
    std::function<Instant()> now;
    std::function<const std::vector<Order>&()> asked;
    std::function<State(const Order&)> state;
    // How long the system has worked since then: not before its last recovery, and without holds.
    std::function<Duration(Instant)> fault_free_since;
    std::function<Duration()> excused_by_stalls = [] { return Duration{}; };  // see OpenOrders
  };
  OrderOutcomes(const PayoutPlan& plan, View view);

  [[nodiscard]] Outcomes look();
  // As of the last look(): whether a wallet with a single coin could pay one more order.
  [[nodiscard]] bool has_room() const;
  // Likewise: whether the service is behind. A sequence would have to wait for all of its backlog.
  [[nodiscard]] bool has_backlog() const;
  // Likewise: whether the unpaid orders would take the service half of its deadline, at the best
  // speed that it has shown. It may always have two, and one more after each long silence, because
  // an order can be lost.
  [[nodiscard]] bool is_saturated() const;

 private:
  struct Followed {
    std::optional<Instant> owed_since;  // accepted and unpaid; again, if its payment disappears
    bool settled = false;               // only a full look asks about it again
    bool was_paid = false;
  };
  void note_first_payment(Instant requested);
  void check(const Order& order, const State& state, const Followed& followed);

  View view_;
  bool has_status_;
  std::optional<Duration> paid_within_;
  Duration half_deadline_;
  std::vector<Followed> followed_;  // in the order of View::asked
  std::size_t unconfirmed_ = 0, owed_ = 0, unpaid_ = 0, asked_ = 0;
  std::optional<Duration> quickest_;  // for one payment, without its time in the queue
  Instant last_request_{}, last_payment_{};
  std::optional<Instant> newest_success_;
  Instant next_full_look_{};
  Instant late_payment_{};  // the newest one that shows a backlog being worked off
  std::string violation_;
};

}  // namespace roulette::chaos::workload::payments
