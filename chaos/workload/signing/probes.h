// The probes of a signing quorum: faults that take members down so that an invariant can be
// checked.
//
// Invariant: a probe without a defect takes down exactly as many members as its invariant needs.
#pragma once

#include "chaos/experiment/workload_kind.h"

namespace roulette::chaos::workload::signing {

inline constexpr char kThresholdProbe[] = "threshold-enforced";
inline constexpr char kRejoinProbe[] = "member-rejoins";

// Leaves one member fewer than the threshold.
[[nodiscard]] experiment::ProbeKind threshold_probe_kind();
// Leaves exactly a quorum. Without a `member` it takes turns, until each has once been needed.
[[nodiscard]] experiment::ProbeKind rejoin_probe_kind();

}  // namespace roulette::chaos::workload::signing
