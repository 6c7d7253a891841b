// The outages of a service, as its clients saw them. Every workload and every view uses these.
//
// Invariant: an outage begins when an operation is first sent, and ends when that operation or a
// later one succeeds, or with the last failure if nothing is waiting. The success of an earlier
// operation does not end it, so a backlog counts.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "chaos/judge/latency.h"

namespace roulette::chaos::judge {

struct ServiceOutage {
  Interval time;
  std::size_t first = 0;  // the index of the wait that began it
  bool open = false;      // no success followed
};

// `waits` are in the order of their starts, and each one that did not succeed is `unanswered`.
// The outages are in the order of time, and none lies within another.
[[nodiscard]] std::vector<ServiceOutage> service_outages(const std::vector<Wait>& waits);

// Includes every outage that ends after this time, and few others.
[[nodiscard]] std::span<const ServiceOutage> outages_after(std::span<const ServiceOutage> outages,
                                                           std::int64_t t_us);

struct OutageLength {
  std::int64_t us = 0;
  bool open = false;
};
// The longest of the outages that begin before `time.to`, counted from `time.from` on.
[[nodiscard]] OutageLength longest_outage(std::span<const ServiceOutage> outages, Interval time);

}  // namespace roulette::chaos::judge
