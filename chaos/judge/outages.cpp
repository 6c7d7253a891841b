// See outages.h.
#include "chaos/judge/outages.h"

#include <algorithm>

namespace roulette::chaos::judge {

std::vector<ServiceOutage> service_outages(const std::vector<Wait>& waits) {
  std::vector<ServiceOutage> out;
  const Wait* next_success = nullptr;
  std::int64_t waited_until_us = 0;  // for the operations that were sent before `next_success`
  for (std::size_t i = waits.size(); i-- > 0;) {
    const Wait& wait = waits[i];
    std::int64_t to_us = wait.end_us;
    if (!wait.unanswered && (next_success == nullptr || wait.end_us <= next_success->end_us)) {
      next_success = &wait;
      waited_until_us = 0;
    } else {
      to_us = waited_until_us = std::max(waited_until_us, wait.end_us);
      if (next_success != nullptr && to_us >= next_success->start_us) to_us = next_success->end_us;
    }
    const bool open = next_success == nullptr;
    while (!out.empty() && out.back().time.to <= to_us && (!out.back().open || open))
      out.pop_back();
    out.push_back({{wait.start_us, to_us}, i, open});
  }
  std::ranges::reverse(out);
  return out;
}

// Outages end in the order in which they begin, except for the last one if it is open.
std::span<const ServiceOutage> outages_after(std::span<const ServiceOutage> outages,
                                             std::int64_t t_us) {
  const auto is_over = [&](const ServiceOutage& one) { return !one.open && one.time.to <= t_us; };
  return {std::ranges::partition_point(outages, is_over), outages.end()};
}

OutageLength longest_outage(std::span<const ServiceOutage> outages, Interval time) {
  OutageLength out;
  for (const ServiceOutage& outage : outages_after(outages, time.from)) {
    if (outage.time.from >= time.to) break;
    const std::int64_t us = outage.time.to - std::max(outage.time.from, time.from);
    if (us > out.us) out = {us, outage.open};
  }
  return out;
}

}  // namespace roulette::chaos::judge
