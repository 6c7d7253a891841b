// See witness_kind.h.
#include "chaos/experiment/witness_kind.h"

#include <utility>

#include "chaos/experiment/registry.h"

namespace roulette::chaos::experiment {

std::optional<RunningWitness> witness_in_process(int pid) {
  for (const auto& [key, kind] : registry().all<WitnessKind>()) {
    if (kind->access_of == nullptr) continue;
    std::optional<WitnessAccess> access = kind->access_of(pid);
    if (!access) continue;
    // Whatever the plug-in returned, the credentials of a real network never leave the agent.
    if (!access->is_on_test_network) {
      access->port = 0;
      access->credentials.clear();
    }
    return RunningWitness{kind, std::move(*access)};
  }
  return std::nullopt;
}

}  // namespace roulette::chaos::experiment
