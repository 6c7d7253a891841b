// The steps at which a pause should last until another replica has taken over.
//
// Invariant: the planner and `verify` read the same, so it is part of the format of explore.json.
#pragma once

#include <cstdint>
#include <vector>

#include "chaos/explore/explored_kind.h"

namespace roulette::chaos::explore {

// Those whose work only the client's retry can move to another part.
[[nodiscard]] std::vector<const Step*> steps_before_retry(const PlanContext& context,
                                                          std::uint64_t version);
// Of such a step: whether the observation or the file suggests that its sender has a replica.
[[nodiscard]] bool may_have_replica(const PlanContext& context, const Step& step);
// The length of a pause in which a retry is carried out after `wait_ms`.
[[nodiscard]] std::uint32_t with_retries_ms(std::uint32_t wait_ms, const WorkloadCells& workload);

struct TakeoverStep {
  const Step* step = nullptr;
  // How long a pause must last if none shows a takeover. 0: no part can be the sender's standby.
  std::uint32_t least_ms = 0;
};

// Those that a pass names if their pauses showed no takeover.
[[nodiscard]] std::vector<TakeoverStep> takeover_steps(const PlanContext& context,
                                                       std::uint64_t version);

// For "Not covered". The member may have no step, and then no point names that.
inline constexpr char kShortenedPauses[] =
    "pauses of a spare member for longer than `outage_ms`: `explore.takeover_pause_ms`, or the "
    "limit of 10 minutes, shortens them";
[[nodiscard]] bool shortens_pauses_of_members(const PlanContext& context);

}  // namespace roulette::chaos::explore
