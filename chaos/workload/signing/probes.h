// The probes of a signing quorum: faults that take members down so that an invariant can be
// checked.
//
// Invariant: a probe without a defect takes down exactly as many members as its invariant needs.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "chaos/experiment/workload_kind.h"
#include "chaos/workload/signing/signing_plan.h"

namespace roulette::chaos::workload::signing {

inline constexpr char kThresholdProbe[] = "threshold-enforced";
inline constexpr char kRejoinProbe[] = "member-rejoins";

// Leaves one member fewer than the threshold. With `each_member` it takes turns.
[[nodiscard]] experiment::ProbeKind threshold_probe_kind();
// Leaves exactly a quorum. Without a `member` it takes turns, until each has once been needed.
[[nodiscard]] experiment::ProbeKind rejoin_probe_kind();

// Unless the file says otherwise, each member is the survivor in turn, first with dead peers and
// then with silent ones. The load is made longer for that.
void complete_threshold_probes(const experiment::Experiment& written, json& extension);

// Of `each_member`: the victims of each turn, and how long a turn lasts by default.
[[nodiscard]] std::vector<std::vector<std::string>> survivor_turns(
    const experiment::SystemPlan& system);
[[nodiscard]] std::uint32_t survivor_hold_ms(const QuorumPlan& quorum);

}  // namespace roulette::chaos::workload::signing
