// See payment_clock.h.
#include "chaos/workload/payments/judge/payment_clock.h"

#include <algorithm>

namespace roulette::chaos::workload::payments {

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

PaymentClock::PaymentClock(const Payments& payments) : payments_(payments) {
  std::int64_t from_us = 0;
  for (const judge::Interval& outage : outages_of(payments)) {
    if (outage.from > from_us) fault_free_.push_back({from_us, outage.from});
    from_us = std::max(from_us, outage.to);
  }
  fault_free_.push_back({from_us, judge::kForever});
}

// The events also list the short holds around a message. Records of earlier releases lack them.
std::int64_t PaymentClock::counted_us(const judge::Interval& time) const {
  return time.to - time.from -
         std::max(held_between(payments_.chain.holds, time.from, time.to),
                  payments_.deadlines.held_us(time));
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

PaymentClock::Wait PaymentClock::wait(const judge::Interval& owed, std::int64_t allowed_us) const {
  Wait out;
  for (const judge::Interval& stretch : judge::ending_from(fault_free_, owed.from)) {
    const judge::Interval time{std::max(stretch.from, owed.from), std::min(stretch.to, owed.to)};
    if (time.from > time.to) break;
    const std::int64_t waited_us = counted_us(time);
    out.longest_us = std::max(out.longest_us, waited_us);
    if (waited_us > allowed_us && !payments_.deadlines.is_in_doubt({time, waited_us - allowed_us}))
      out.overdue = true;
  }
  return out;
}

}  // namespace roulette::chaos::workload::payments
