// How a signer came to stop signing, as far as the faults of its run show that.
//
// Invariant: no verdict depends on it. Where the records suggest no mechanism, none is given.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "chaos/workload/signing/judge/signing_records.h"

namespace roulette::chaos::workload::signing {

// As in judge::ViolationTimeline. All members of the quorum share their mechanisms.
struct SigningCause {
  std::string mechanism = {}, decisive_step = {};
  std::optional<std::uint64_t> earlier_rule = {};
};

// Of an outage that counts from this time: the last fault before it exceeded the objective.
[[nodiscard]] SigningCause outage_cause(const SigningHistory& history, std::int64_t from_us);
// `returns`: the faults of the members that were needed and have not signed since.
[[nodiscard]] SigningCause rejoin_cause(const std::vector<const judge::FaultRecord*>& returns);

}  // namespace roulette::chaos::workload::signing
