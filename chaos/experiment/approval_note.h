// What a workload can register to tell an approver more than the facts of a plan state.
//
// Invariant: the note is derived from the experiment file, whose SHA-256 the plan states. It is not
// stored, so its words can change without affecting a signed plan.
#pragma once

#include <string>

namespace roulette::chaos::experiment {

struct SystemPlan;

// Registered under the workload's key.
struct ApprovalNote {
  std::string (*sentence)(const SystemPlan& system) = nullptr;  // empty: there is nothing to add
};

}  // namespace roulette::chaos::experiment
