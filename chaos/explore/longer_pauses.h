// The pauses that a run adds, because those so far have ended before another replica could take
// over: before a lease, the client's retries or a load balancer's failover.
//
// Invariant: a pause that a pass needs and that would be too long becomes a cell that prevents
// a pass.
#pragma once

#include <cstdint>
#include <vector>

#include "chaos/explore/plan.h"
#include "chaos/explore/retry_pauses.h"

namespace roulette::chaos::explore {

class LongerPauses {
 public:
  // The arguments must outlive it.
  LongerPauses(const experiment::Experiment& explored, const PlanContext& context,
               const Exploration& exploration)
      : explored_(explored), context_(context), exploration_(exploration) {}

  // `added`: the cells that are planned, and not yet in the exploration.
  [[nodiscard]] std::vector<Cell> beyond_lease(std::uint32_t lease_ms,
                                               const std::vector<Cell>& added) const;
  [[nodiscard]] std::vector<Cell> beyond_retries(const RetryPauses& pauses) const;
  [[nodiscard]] std::vector<Cell> beyond_failover(const RetryPauses& pauses,
                                                  const std::vector<Cell>& added) const;

 private:
  [[nodiscard]] std::vector<Cell> draft(std::uint32_t pause_ms) const;
  [[nodiscard]] std::vector<Cell> draft_at(const std::vector<const Cell*>& shorter,
                                           std::uint32_t pause_ms) const;
  [[nodiscard]] std::vector<Cell> checked(std::vector<Cell> cells) const;

  const experiment::Experiment& explored_;
  const PlanContext& context_;
  const Exploration& exploration_;
};

}  // namespace roulette::chaos::explore
