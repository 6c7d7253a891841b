// Pauses that must outlast the client's retries. Until a request is accepted, only a retry can give
// its work to another replica, so a shorter pause cannot show what an expired lock does. Nor can a
// pause in which no retry got a result, so a pass names those.
//
// Invariant: the planner and `verify` read the same, so it is part of the format of explore.json.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "chaos/explore/explored_kind.h"
#include "chaos/explore/run_lessons.h"

namespace roulette::chaos::explore {

// The longest pause at a step whose work only a retry can move to another part.
struct RetryPause {
  const Cell* cell = nullptr;
  bool may_have_standby = false;  // another part can be the sender's replica
};

// Of all runs with binding lessons.
class RetryPauses {
 public:
  void add(const PauseLessons& lessons);
  // The pauses that have held or are suspected, and need a longer one that is not among the cells.
  [[nodiscard]] std::vector<const Cell*> too_short(const PlanContext& context,
                                                   const Exploration& exploration) const;
  // Of such a longer one.
  [[nodiscard]] std::uint32_t least_ms(const WorkloadCells& workload) const;
  // Whether a pause at its trigger left a request without a result, and none showed a takeover.
  [[nodiscard]] bool lacks_takeover(const Cell& pause) const;
  // Sorted, for Exploration::untried_takeovers: the points that lack a takeover.
  [[nodiscard]] std::vector<std::string> untried_takeovers(const PlanContext& context,
                                                           const Exploration& exploration) const;

 private:
  PauseLessons all_;
};

// Whether any pause of this system can need a longer one.
[[nodiscard]] bool has_retry_pauses(const PlanContext& context, std::uint64_t version);
[[nodiscard]] std::vector<RetryPause> longest_retry_pauses(const PlanContext& context,
                                                           const Exploration& exploration);
// The length of a pause in which a retry is carried out after `wait_ms`.
[[nodiscard]] std::uint32_t with_retries_ms(std::uint32_t wait_ms, const WorkloadCells& workload);
// `folder` is the exploration's. Nothing is read unless has_retry_pauses().
[[nodiscard]] Result<RetryPauses> read_retry_pauses(const PlanContext& context,
                                                    const Exploration& exploration,
                                                    const std::filesystem::path& folder);

// For "Not covered", of Exploration::untried_takeovers that are not empty.
[[nodiscard]] std::string untried_takeovers_sentence(const std::vector<std::string>& points);
// For an exploration whose last run has just made it a pass. Returns a gap if it cannot read a run.
[[nodiscard]] std::vector<Cell> name_untried_takeovers(const experiment::Experiment& explored,
                                                       const experiment::ExploreScope& scope,
                                                       const WorkloadCells& workload,
                                                       const std::filesystem::path& folder,
                                                       Exploration& exploration);

}  // namespace roulette::chaos::explore
