// The time that counts towards `paid_within_s`, and towards a recovery objective.
//
// Invariant: the time starts anew after each fault, and does not run while the run holds blocks. A
// stall of the machine can put an overrun in doubt, but never makes a payment punctual.
#pragma once

#include <cstdint>
#include <vector>

#include "chaos/judge/outages.h"
#include "chaos/judge/own_system.h"
#include "chaos/judge/progress.h"
#include "chaos/workload/payments/judge/payment_records.h"

namespace roulette::chaos::workload::payments {

// A service may refuse for at least so long after a recovery, and after a hold.
inline constexpr std::int64_t kLeastGraceUs = 1'000'000;

// Whether the wait began before the end of the hold, and ended soon after it.
[[nodiscard]] bool ends_with_hold(const judge::Interval& wait, const MiningHold& hold);

// From each fault until its recovery, in order. A part that stays down has none to wait for.
[[nodiscard]] std::vector<judge::Interval> outages_of(const Payments& payments);

// How long faults interrupted the payments. It needs `Payments::node`.
class PaymentOutages {
 public:
  // `payments` must outlive it.
  explicit PaymentOutages(const Payments& payments);

  // The longest outage, where an order succeeds when its payment reaches the node, between a fault
  // and the next one after its recovery. Until the first payment, a row of unpaid orders is one
  // wait. The records cannot show whether a wait that ends with a hold of blocks was caused by it.
  enum class Holds : std::uint8_t { Excuse, DoNotExcuse };
  [[nodiscard]] std::int64_t longest_us(const judge::Interval& absence, Holds holds) const;

 private:
  [[nodiscard]] bool awaited_block(const judge::Interval& outage) const;

  const Payments& payments_;
  std::vector<judge::ServiceOutage> outages_;
  std::vector<judge::Interval> unpaid_;  // in order: the orders not paid between two payments
  judge::FirstSuccess first_payment_;
};

class PaymentClock {
 public:
  // `payments` must outlive it.
  explicit PaymentClock(const Payments& payments);

  // That time without the run's own holds.
  [[nodiscard]] std::int64_t counted_us(const judge::Interval& time) const;
  // That time without the faults in it. It does not start anew after one.
  [[nodiscard]] std::int64_t fault_free_us(const judge::Interval& time) const;
  // When so much of that time was counted. Its end, if it is too short.
  [[nodiscard]] std::int64_t deadline_us(judge::Interval time, std::int64_t allowed_us) const;

  // Whether a stall can explain that overrun. It cannot if the service went on paying later orders
  // (chaos/judge/progress.h).
  [[nodiscard]] bool is_excused(const judge::MissedDeadline& missed, std::int64_t allowed_us) const;
  // Whether the service promptly accepted orders for `allowed_us` after that time, and never paid
  // anything again.
  [[nodiscard]] bool has_stopped_paying(std::int64_t from_us, std::int64_t allowed_us) const;

  struct Wait {
    std::int64_t longest_us = 0;  // between two faults, as counted_us() has it
    bool overdue = false;         // by more than stalls can explain
  };
  // Of an order that was owed throughout that time.
  [[nodiscard]] Wait wait(const judge::Interval& owed, std::int64_t allowed_us) const;

 private:
  const Payments& payments_;
  std::vector<judge::Interval> fault_free_;  // in order
  std::vector<judge::Interval> paid_;  // in order: from an order's first request to its payment
  std::vector<judge::Exchange> exchanges_;  // in order: the requests after the last payment
};

}  // namespace roulette::chaos::workload::payments
