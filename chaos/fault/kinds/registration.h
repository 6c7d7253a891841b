// How a kind of fault adds itself to the registry. tests/plugins/toy_fault.cpp is an example.
//
// Invariant: schemas, messages and the help text list the kinds in the order of registration.
#pragma once

#include <memory>
#include <span>

#include "chaos/experiment/registry.h"
#include "chaos/experiment/scope_kind.h"
#include "chaos/explore/cell_drafts.h"
#include "chaos/fault/fault_kind.h"
#include "chaos/fault/injection.h"
#include "chaos/judge/wording.h"

namespace roulette::chaos::fault {

// `wording`: the sentences for the codes of its ProofDefects. Kinds that share a code give it once.
void add_fault(experiment::Registry& registry, std::shared_ptr<const FaultKind> kind,
               std::span<const judge::Wording> wording = {});

// Makes `explore` use a kind with any workload. `scope` gets its name from `cells`.
void add_cells(experiment::Registry& registry, explore::ExploredKind cells,
               experiment::ScopeKind scope = {});

}  // namespace roulette::chaos::fault
