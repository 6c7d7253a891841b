// Claims that a kind of fault adds to the verdict of any workload on a user's system.
//
// Invariant: a run without that kind of fault gets none, so stored verdicts stay as they are.
#pragma once

#include "chaos/experiment/registry.h"
#include "chaos/judge/checker.h"
#include "chaos/judge/sequence_rules.h"

namespace roulette::chaos::judge {

// An entry of the registry. It is called after the workload's invariants have been judged.
struct FaultClaims {
  void (*state)(const RunRecords& records, const FirstSuccess& first_success,
                Assessment& out) = nullptr;
};

inline void state_fault_claims(const RunRecords& records, const FirstSuccess& first_success,
                               Assessment& out) {
  for (const auto& [name, claims] : experiment::registry().all<FaultClaims>())
    claims->state(records, first_success, out);
}

}  // namespace roulette::chaos::judge
