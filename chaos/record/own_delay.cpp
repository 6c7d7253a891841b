// See own_delay.h.
#include "chaos/record/own_delay.h"

#include <algorithm>
#include <utility>

#include "chaos/record/fields.h"

namespace roulette::chaos::record {

void OwnDelay::fields(FieldVisitor& field) {
  field("cause", &cause);
  field("from_us", &from_us, kRequired.not_negative());
  field("to_us", &to_us, kRequired.not_negative());
  field("lost_us", &lost_us, kRequired.not_negative());
}

void OwnDelayLog::add(std::string_view cause, Instant from, Instant to) {
  add({std::string(cause), from.us, to.us, (to - from).us});
}

void OwnDelayLog::add(const OwnDelay& delay) {
  if (delay.lost_us <= 0) return;
  total_ = total_ + microseconds(delay.lost_us);
  merge_or_append(delay);
  while (entries_.size() > kMaxOwnDelays) {
    longest_merged_ = std::max(longest_merged_ * 2, seconds(1));
    for (const OwnDelay& old : std::exchange(entries_, {})) merge_or_append(old);
  }
}

void OwnDelayLog::merge_or_append(const OwnDelay& delay) {
  const auto last = std::find_if(entries_.rbegin(), entries_.rend(),
                                 [&](const OwnDelay& one) { return one.cause == delay.cause; });
  if (last == entries_.rend()) return entries_.push_back(delay);
  const std::int64_t from_us = std::min(last->from_us, delay.from_us);
  const std::int64_t to_us = std::max(last->to_us, delay.to_us);
  if (to_us - from_us > longest_merged_.us) return entries_.push_back(delay);
  // Time in which both lasted counts once.
  const std::int64_t added_us = (to_us - from_us) - (last->to_us - last->from_us);
  *last = {delay.cause, from_us, to_us, last->lost_us + std::min(delay.lost_us, added_us)};
}

std::vector<OwnDelay> OwnDelayLog::take() {
  longest_merged_ = {};
  return std::exchange(entries_, {});
}

}  // namespace roulette::chaos::record
