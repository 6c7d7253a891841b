// Under governance, nothing may start before an approval. A stack that the tool starts
// (stack_kind.h) is then described from its files.
//
// Invariant: the same files give the same result, so a run matches its plan.
#pragma once

#include "chaos/experiment/witness_kind.h"
#include "common/base/result.h"
#include "common/json/json.h"

namespace roulette::chaos::experiment {

// Registered (registry.h) under the key of each kind of stack that the tool can start.
struct StackDeclaration {
  // The file's own `system`, merged into the keys that Stack::describe() would supply.
  Result<json> (*system)(const json& written, const WitnessKind* witness) = nullptr;
};

}  // namespace roulette::chaos::experiment
