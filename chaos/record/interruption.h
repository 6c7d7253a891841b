// The values of `interruption` in journal.json which say that people stopped a run, or the limits
// of its approval. Any other value is about what the system under test did.
//
// Invariant: stored runs have these texts, so they never change.
#pragma once

#include <string_view>

namespace roulette::chaos::record {

inline constexpr char kStoppedBySignal[] = "interrupted by a signal";
inline constexpr char kStoppedByLever[] = "the lever was engaged: ";  // then the reason
inline constexpr char kPlanExpired[] = "the plan has expired";
inline constexpr char kMinutesUsedUp[] = "the approved minutes of the exploration are used up";

[[nodiscard]] inline bool is_operators_stop(std::string_view interruption) {
  return interruption == kStoppedBySignal || interruption.starts_with(kStoppedByLever) ||
         interruption == kPlanExpired || interruption == kMinutesUsedUp;
}

}  // namespace roulette::chaos::record
