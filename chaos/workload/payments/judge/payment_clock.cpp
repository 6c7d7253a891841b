// See payment_clock.h.
#include "chaos/workload/payments/judge/payment_clock.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "chaos/judge/latency.h"

namespace roulette::chaos::workload::payments {
namespace {

constexpr std::int64_t kBlockNoticedUs = 5'000'000;  // by a service that waited for it

// From the first to the last request of the unpaid orders between each two payments.
std::vector<judge::Interval> unpaid_rows(const std::vector<judge::Interval>& unpaid,
                                         std::vector<std::int64_t> paid_us) {
  paid_us.push_back(judge::kForever);
  std::ranges::sort(paid_us);
  std::map<std::int64_t, judge::Interval> rows;  // by the payment that ends each
  for (const judge::Interval& time : unpaid) {
    const std::int64_t next_us = *std::ranges::lower_bound(paid_us, time.from);
    judge::Interval& row = rows.emplace(next_us, time).first->second;
    row = {std::min(row.from, time.from), std::min(std::max(row.to, time.to), next_us)};
  }
  std::vector<judge::Interval> out;
  out.reserve(rows.size());
  for (const auto& [next_us, row] : rows) out.push_back(row);
  return out;
}

std::int64_t next_fault_us(const Payments& payments, std::int64_t after_us) {
  std::int64_t out = payments.end_us;
  for (const JudgedFault& fault : payments.faults) {
    if (fault.fired && fault.at_us > after_us) out = std::min(out, fault.at_us);
  }
  return out;
}

// From the first request of each paid order until its payment was seen, in the order of requests.
std::vector<judge::Interval> paid_orders(const Payments& payments) {
  if (!payments.node) return {};
  std::map<std::string, std::int64_t> sent_us;
  for (const Attempt& attempt : payments.attempts) {
    std::int64_t& first_us = sent_us.emplace(attempt.order, attempt.sent_us).first->second;
    first_us = std::min(first_us, attempt.sent_us);
  }
  std::vector<judge::Interval> out;
  for (const auto& [id, arrival] : payments.node->arrivals) {
    if (sent_us.contains(id)) out.push_back({sent_us.at(id), arrival.seen_us});
  }
  std::ranges::sort(out, {}, &judge::Interval::from);
  return out;
}

}  // namespace

bool ends_with_hold(const judge::Interval& wait, const MiningHold& hold) {
  return wait.from < hold.until_us && hold.until_us <= wait.to &&
         wait.to <= hold.until_us + kBlockNoticedUs;
}

std::vector<judge::Interval> outages_of(const Payments& payments) {
  std::vector<judge::Interval> out;
  for (const judge::Absence& absence : payments.absences)
    out.push_back({absence.gone_us, absence.back_us.value_or(payments.end_us)});
  for (const JudgedFault& fault : payments.faults) {
    if (fault.stays_down) out.push_back({fault.at_us, fault.at_us});
  }
  std::ranges::sort(out, {}, &judge::Interval::from);
  return out;
}

// An order that is not paid waits until the end of its last request.
PaymentOutages::PaymentOutages(const Payments& payments) : payments_(payments) {
  std::map<std::string, judge::Interval> orders;
  std::set<std::string> not_declined;  // a service may decline orders by design
  for (const Attempt& attempt : payments.attempts) {
    if (attempt.outcome != AttemptOutcome::Refused) not_declined.insert(attempt.order);
    judge::Interval& time =
        orders.emplace(attempt.order, judge::Interval{attempt.sent_us, attempt.ended_us})
            .first->second;
    time = {std::min(time.from, attempt.sent_us), std::max(time.to, attempt.ended_us)};
  }
  std::vector<judge::Wait> waits;
  std::vector<judge::Interval> paid, unpaid;
  std::vector<std::int64_t> paid_us;
  for (auto& [id, time] : orders) {
    const auto arrival = payments.node->arrivals.find(id);
    if (arrival != payments.node->arrivals.end()) {
      time.to = std::max(time.from, arrival->second.seen_us);
      paid.push_back(time);
      paid_us.push_back(time.to);
    } else {
      unpaid.push_back(time);
    }
    if (not_declined.contains(id))
      waits.push_back({time.from, time.to, arrival == payments.node->arrivals.end()});
  }
  std::ranges::stable_sort(waits, {}, &judge::Wait::start_us);
  outages_ = judge::service_outages(waits);
  unpaid_ = unpaid_rows(unpaid, std::move(paid_us));
  first_payment_ = judge::first_success_among(std::move(paid));
}

// A wallet may run out of confirmed coins while the run mines no block.
bool PaymentOutages::awaited_block(const judge::Interval& outage) const {
  return std::ranges::any_of(payments_.chain.holds,
                             [&](const MiningHold& hold) { return ends_with_hold(outage, hold); });
}

std::int64_t PaymentOutages::longest_us(const judge::Interval& absence, Holds holds) const {
  const std::int64_t until_us = first_payment_(absence.to).value_or(payments_.end_us);
  const std::int64_t next_us = next_fault_us(payments_, absence.to);
  std::int64_t out = 0;
  const auto count = [&](const judge::Interval& wait, bool awaited_hold) {
    const bool excused = awaited_hold && holds == Holds::Excuse;
    const std::int64_t to_us = excused ? std::min(wait.to, absence.to) : wait.to;
    out = std::max(out, to_us - std::max(wait.from, absence.from));
  };
  for (const judge::ServiceOutage& one : judge::outages_after(outages_, absence.from)) {
    const judge::Interval& outage = one.time;
    if (outage.from >= std::max(until_us, next_us)) break;
    count({outage.from, outage.from < until_us ? outage.to : std::min(outage.to, next_us)},
          awaited_block(outage));
  }
  for (const judge::Interval& row : judge::ending_from(unpaid_, absence.from)) {
    if (row.from >= until_us) break;
    const std::int64_t resumed_us = first_payment_(row.to).value_or(payments_.end_us);
    // As for `orders-succeed`, a hold excuses refusals only until just after its end.
    count(row, std::ranges::any_of(payments_.chain.holds, [&](const MiningHold& hold) {
            return row.from < hold.until_us && hold.until_us <= resumed_us &&
                   row.to <= hold.until_us + kLeastGraceUs;
          }));
  }
  return out;
}

PaymentClock::PaymentClock(const Payments& payments)
    : payments_(payments), paid_(paid_orders(payments)) {
  std::int64_t from_us = 0;
  for (const judge::Interval& outage : outages_of(payments)) {
    if (outage.from > from_us) fault_free_.push_back({from_us, outage.from});
    from_us = std::max(from_us, outage.to);
  }
  fault_free_.push_back({from_us, judge::kForever});
  std::int64_t last_paid_us = 0;
  for (const judge::Interval& paid : paid_) last_paid_us = std::max(last_paid_us, paid.to);
  for (const Attempt& one : payments.attempts) {
    if (one.sent_us >= last_paid_us)
      exchanges_.push_back({{one.sent_us, one.ended_us}, one.outcome == AttemptOutcome::Accepted});
  }
  std::ranges::sort(exchanges_, {}, [](const judge::Exchange& one) { return one.time.from; });
  // A service may be unable to pay during a hold.
  for (std::size_t i = 0; i < exchanges_.size(); ++i) {
    const judge::Interval until_next{exchanges_[i].time.from, i + 1 < exchanges_.size()
                                                                  ? exchanges_[i + 1].time.from
                                                                  : payments.end_us};
    if (counted_us(until_next) < until_next.to - until_next.from) exchanges_[i].is_futile = false;
  }
}

// The events also list the short holds around a message. Records of earlier releases lack them.
std::int64_t PaymentClock::counted_us(const judge::Interval& time) const {
  return time.to - time.from -
         std::max(held_between(payments_.chain.holds, time.from, time.to),
                  payments_.deadlines.held_us(time));
}

std::int64_t PaymentClock::fault_free_us(const judge::Interval& time) const {
  std::int64_t out = 0;
  for (const judge::Interval& stretch : judge::ending_from(fault_free_, time.from)) {
    if (stretch.from >= time.to) break;
    out += std::min(stretch.to, time.to) - std::max(stretch.from, time.from);
  }
  return out;
}

std::int64_t PaymentClock::deadline_us(judge::Interval time, std::int64_t allowed_us) const {
  const std::int64_t start_us = time.from;
  while (time.from < time.to) {
    const std::int64_t middle_us = time.from + (time.to - time.from) / 2;
    if (counted_us({start_us, middle_us}) < allowed_us)
      time.from = middle_us + 1;
    else
      time.to = middle_us;
  }
  return time.to;
}

bool PaymentClock::is_excused(const judge::MissedDeadline& missed, std::int64_t allowed_us) const {
  const judge::Interval overrun{missed.time.to - missed.overrun_us, missed.time.to};
  return payments_.deadlines.is_in_doubt(missed) &&
         !judge::shows_progress(paid_, overrun, allowed_us);
}

bool PaymentClock::has_stopped_paying(std::int64_t from_us, std::int64_t allowed_us) const {
  return judge::answers_in_vain(exchanges_, {from_us, payments_.end_us}, allowed_us);
}

PaymentClock::Wait PaymentClock::wait(const judge::Interval& owed, std::int64_t allowed_us) const {
  Wait out;
  for (const judge::Interval& stretch : judge::ending_from(fault_free_, owed.from)) {
    const judge::Interval time{std::max(stretch.from, owed.from), std::min(stretch.to, owed.to)};
    if (time.from > time.to) break;
    const std::int64_t waited_us = counted_us(time);
    out.longest_us = std::max(out.longest_us, waited_us);
    if (waited_us > allowed_us && !is_excused({time, waited_us - allowed_us}, allowed_us))
      out.overdue = true;
  }
  return out;
}

}  // namespace roulette::chaos::workload::payments
