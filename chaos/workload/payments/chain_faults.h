// The faults of the chain, for the registry and for an exploration.
#pragma once

#include <cstdint>
#include <vector>

#include "chaos/experiment/registry.h"
#include "chaos/experiment/scope_kind.h"

namespace roulette::chaos::explore {
struct ExploredKind;
}  // namespace roulette::chaos::explore

namespace roulette::chaos::workload::payments {

inline constexpr std::uint32_t kMostChainFaultMs =
    40'000;  // a run waits 60 s for the end of a fault

void register_chain_faults(experiment::Registry& registry);

[[nodiscard]] experiment::ExploreKinds chain_scope();
// `confirmations`: those that a payment needs.
[[nodiscard]] std::vector<explore::ExploredKind> chain_kinds(std::uint32_t confirmations);

}  // namespace roulette::chaos::workload::payments
