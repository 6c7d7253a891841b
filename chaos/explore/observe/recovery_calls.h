// The syncs and renames that a part made only while it recovered: from its restart until an
// operation had succeeded again. A crash there can damage what the first crash left intact.
//
// Invariant: such a call is left out only if its part only answers, or if too few recoveries of the
// run made it to tell it from a timer's. `verify` reads them again, so this is part of the format.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "chaos/explore/observe/provoked.h"

namespace roulette::chaos::explore {

// Whether the part has work of its own, unlike a database, a broker or an idle standby.
[[nodiscard]] bool has_own_work(const Observation& observation, const std::string& part);

// The first version of explore.json whose runs record these calls.
inline constexpr std::uint64_t kRecoveryCallsVersion = 5;

struct RecoveryCalls {
  std::vector<ProvokedStep> steps;
  std::vector<Step> seldom;  // that too few recoveries passed
};

// Of these parts. An error if a recovery made more calls than the run has recorded.
[[nodiscard]] Result<RecoveryCalls> read_recovery_calls(const std::string& run_dir,
                                                        const Observation& observation,
                                                        const std::vector<std::string>& parts);

}  // namespace roulette::chaos::explore
