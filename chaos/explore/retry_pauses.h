// Pauses that must outlast the client's retries. Until a request is accepted, only a retry can give
// its work to another replica, so a shorter pause cannot show what an expired lock does.
//
// Invariant: the planner and `verify` read the same, so it is part of the format of explore.json.
#pragma once

#include <cstdint>
#include <vector>

#include "chaos/explore/explored_kind.h"
#include "chaos/explore/run_lessons.h"

namespace roulette::chaos::explore {

// Of all runs with binding lessons.
class RetryPauses {
 public:
  void add(const PauseLessons& lessons);
  // The pauses that have held or are suspected, and need a longer one that is not among the cells.
  [[nodiscard]] std::vector<const Cell*> too_short(const PlanContext& context,
                                                   const Exploration& exploration) const;
  // Of such a longer one.
  [[nodiscard]] std::uint32_t least_ms(const WorkloadCells& workload) const;

 private:
  PauseLessons all_;
};

// Whether any pause of this system can need a longer one.
[[nodiscard]] bool has_retry_pauses(const PlanContext& context, std::uint64_t version);

}  // namespace roulette::chaos::explore
