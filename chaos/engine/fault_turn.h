// When a fault that is due must still wait: for a probe, a rollout, or a gap in the load.
#pragma once

#include "chaos/engine/fault_instances.h"

namespace roulette::chaos::engine {

inline constexpr Duration kLongestGap = seconds(1);

// `successes`: of all operations so far.
[[nodiscard]] Obstacle probe_obstacle(const FaultInstances& faults, Instance& instance,
                                      std::uint64_t successes);
[[nodiscard]] Obstacle rollout_obstacle(const FaultInstances& faults, Instance& instance,
                                        std::uint64_t successes);
// Whether the fault may change the leader, and the workload asks it to wait for its requests.
[[nodiscard]] bool awaits_gap(const FaultInstances& faults, const experiment::FaultInstance& plan,
                              const fault::WorkloadTargets& workload, Instant now);

}  // namespace roulette::chaos::engine
