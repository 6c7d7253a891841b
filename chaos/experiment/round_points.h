// The tap points for which a fault with `trigger: {round: NAME}` waits.
//
// Invariant: with `target: member`, the rule and the schedule have the target kReceiver among the
// members, and kAnyMember in place of a tap. The first hit decides both.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "chaos/experiment/experiment.h"
#include "common/json/json.h"

namespace roulette::chaos::experiment {

inline constexpr char kAnyMember[] = "(member)";  // no tap has this name

// Both take a rule under `faults` whose trigger has `round`.
[[nodiscard]] std::optional<PlanDefect> round_defect(const json& object, const SystemPlan& system);
void read_round(const json& object, const SystemPlan& system, FaultRule& rule);

struct MemberPoint {
  std::string member, tap, point;
};
// Empty unless the rule hits the first member to reach a round.
[[nodiscard]] std::vector<MemberPoint> member_points(const Experiment& experiment,
                                                     std::size_t rule_index);

}  // namespace roulette::chaos::experiment
