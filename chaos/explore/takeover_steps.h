// The steps at which a pause should last until another replica has taken over.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "chaos/explore/explored_kind.h"

namespace roulette::chaos::explore {

// Those whose work only the client's retry can move to another part.
[[nodiscard]] std::vector<const Step*> steps_before_retry(const PlanContext& context);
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
[[nodiscard]] std::vector<TakeoverStep> takeover_steps(const PlanContext& context);

// How long a pause at any time must last, if a signer has to go on without one instance of this
// part, which is not a member. Otherwise 0.
[[nodiscard]] std::uint32_t spare_instance_pause_ms(const PlanContext& context,
                                                    const std::string& part);

// For "Not covered": the pauses of a spare member or instance that are too short or too few. Such a
// part may have no step, and then no point names that.
[[nodiscard]] std::vector<std::string> untried_pauses_of_spares(const PlanContext& context);

}  // namespace roulette::chaos::explore
