// The version of the rules that turn records into a verdict, and of the records that they read.
//
// Invariant: only the current rules judge. A release that changes a result, a status, a count or a
// finding raises the version, and the verdicts of earlier ones are then shown beside today's
// (stated_verdict.h). docs/audit/evidence.md lists the versions.
#pragma once

#include <cstdint>

namespace roulette::chaos::judge {

using RulesVersion = std::uint32_t;

inline constexpr RulesVersion kFirstRules = 1;  // its verdict.json names no version
inline constexpr RulesVersion kCurrentRules = 5;

// The version of a run's journal.json. An older folder gives fewer facts.
enum class FolderVersion : std::uint8_t {
  First = 2,
  WithHolds = 3,      // also the sender of a held message
  WithNodeFacts = 4,  // also the owner of a port, and who stopped the run
  Current = WithNodeFacts,
};

}  // namespace roulette::chaos::judge
