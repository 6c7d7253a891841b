// Versions of the rules that turn records into a verdict.
//
// Invariant: the same records judged under the same rules give the same result, statuses, counts
// and findings in every later build. A change to any of these needs a new version and is gated by
// `RunRecords::rules`. docs/audit/evidence.md lists what each version changed.
#pragma once

#include <cstdint>

namespace roulette::chaos::judge {

using RulesVersion = std::uint32_t;

inline constexpr RulesVersion kFirstRules = 1;   // its verdict.json names no version
inline constexpr RulesVersion kNonceRules = 3;   // `nonce-unique` for payments by a user's system
inline constexpr RulesVersion kClaimRules = 4;   // the verdict lists its claims (claim.h)
inline constexpr RulesVersion kMetricRules = 5;  // one definition of an outage, and of a recovery
inline constexpr RulesVersion kCurrentRules = 5;

}  // namespace roulette::chaos::judge
