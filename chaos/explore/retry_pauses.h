// Pauses that must outlast the client's retries. Until a request is accepted, only a retry can give
// its work to another replica, so a shorter pause cannot show what an expired lock does. Nor can a
// pause that shows no takeover, so a pass names those.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "chaos/explore/explored_kind.h"
#include "chaos/explore/run_lessons.h"

namespace roulette::chaos::explore {

// The longest pause at one of takeover_steps(), where none has shown a takeover.
struct PauseWithoutTakeover {
  const Cell* cell = nullptr;
  std::uint32_t least_ms = 0;  // see TakeoverStep

  [[nodiscard]] bool is_too_short() const { return duration_ms(cell->rules.front()) < least_ms; }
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
  [[nodiscard]] std::vector<PauseWithoutTakeover> without_takeover(
      const PlanContext& context, const Exploration& exploration) const;
  // Sorted, for Exploration::untried_takeovers: the points that lack a takeover.
  // "(any time)" stands for untried_pauses_of_spares().
  [[nodiscard]] std::vector<std::string> untried_takeovers(const PlanContext& context,
                                                           const Exploration& exploration) const;
  // For "Not covered". Nothing if without_takeover() is empty.
  [[nodiscard]] std::optional<std::string> untried_takeovers_sentence(
      const PlanContext& context, const Exploration& exploration) const;

 private:
  PauseLessons all_;
};

// `folder` is the exploration's. Nothing is read if no pause of this system can need a longer one.
[[nodiscard]] Result<RetryPauses> read_retry_pauses(const PlanContext& context,
                                                    const Exploration& exploration,
                                                    const std::filesystem::path& folder);

// For an exploration whose last run has just made it a pass. Returns a gap if it cannot read a run.
[[nodiscard]] std::vector<Cell> name_untried_takeovers(const experiment::Experiment& explored,
                                                       const experiment::ExploreScope& scope,
                                                       const WorkloadCells& workload,
                                                       const std::filesystem::path& folder,
                                                       Exploration& exploration);

}  // namespace roulette::chaos::explore
