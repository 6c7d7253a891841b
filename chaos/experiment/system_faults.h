// The targets that a rule under `faults` can have on a user's system.
//
// Invariant: a probe (workload_kind.h) is an ordinary rule with several victims, so schedules,
// approvals and records show it like any other fault.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "chaos/experiment/experiment.h"
#include "common/json/json.h"

namespace roulette::chaos::experiment {

struct FaultInstance;

// Keys of a rule that are missing or exclude each other. The pointer starts at the rule.
[[nodiscard]] std::optional<PlanDefect> fault_keys_defect(const json& object,
                                                          const SystemPlan& system,
                                                          bool in_sequence);
// Completes a rule that has no such defect with its target and, for a probe, its defaults.
void read_system_target(const json& object, const SystemPlan& system, FaultRule& rule);

// The parts that a rule can hit.
[[nodiscard]] std::vector<std::string> parts_hit_by(const FaultRule& rule,
                                                    const SystemPlan& system);
// Whether it is a fault for each of its parts: see FaultTraits::one_by_one.
[[nodiscard]] bool takes_turns(const FaultRule& rule);
// The victims of each fault of a rule with `Target::parts`. Only such a rule and a probe can have
// several faults.
[[nodiscard]] std::vector<std::vector<std::string>> victim_sets(const FaultRule& rule,
                                                                const SystemPlan& system);

// "Kill payout (SIGKILL)": the beginning of fault_sentence() in schedule.h.
[[nodiscard]] std::string fault_action(const FaultInstance& instance);

// The blast radius of the workload's quorum. Without a quorum it has no members.
struct MemberLimit {
  std::vector<std::string> members;
  std::uint32_t faults = 0;  // members that may be down when an ordinary fault has been injected
  std::uint32_t most = 0;    // the same during a probe
};
[[nodiscard]] MemberLimit member_limit(const Experiment& experiment);

// Whether the taps have to know which messages belong to which operation.
[[nodiscard]] bool follows_operations(const Experiment& experiment);

// Whether it is a probe that leaves one member fewer than the threshold.
[[nodiscard]] bool goes_below_threshold(const FaultRule& rule);

}  // namespace roulette::chaos::experiment
