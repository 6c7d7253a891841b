// See witness_kind.h.
#include "chaos/experiment/witness_kind.h"

#include <utility>

#include "chaos/experiment/registry.h"

namespace roulette::chaos::experiment {

std::optional<RunningWitness> witness_in_process(int pid) {
  for (const auto& [key, kind] : registry().all<WitnessKind>()) {
    if (kind->access_of == nullptr) continue;
    if (auto access = kind->access_of(pid)) return RunningWitness{kind, std::move(*access)};
  }
  return std::nullopt;
}

}  // namespace roulette::chaos::experiment
