// A kind of fault as the scope of an exploration (explore_scope.h) and its approval (footprint.h)
// know it. The registry has those that any workload can have, and ExploreTerms a workload's own.
//
// Invariant: signed audit logs contain footprints, so the bounds of a released kind never change.
// An approval that does not name a default kind runs without it.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace roulette::chaos::experiment {

struct SystemPlan;

// OnRequest: a correct system need not survive it, or it goes beyond the usual blast radius.
enum class ExploreUse : std::uint8_t { Default, OnRequest, Never };

// A scope lists the registry's kinds by group, and within a group in the order of registration.
enum class KindGroup : std::uint8_t { PartsAndMessages, Network, Pods, Client };

inline constexpr std::uint32_t kLongestWaitMs = 600'000;  // of a fault that takes nothing down

struct ScopeKind {
  std::string name = {};
  ExploreUse use = ExploreUse::Default;
  // What an approval allows. 0: the scope's pause, or as long as the workload keeps a part down.
  std::uint32_t longest_ms = 0;
  // An approver is not asked for a kind that nothing in the system can have. Null: any system can.
  bool (*has_target)(const SystemPlan&) = nullptr;
  KindGroup listed_with = KindGroup::PartsAndMessages;
};

using ExploreKinds = std::vector<ScopeKind>;

}  // namespace roulette::chaos::experiment
