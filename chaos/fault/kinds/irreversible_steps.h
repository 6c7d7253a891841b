// The steps by which a kind of fault aims and times a cell whose situation is another place.
#pragma once

#include <vector>

#include "chaos/explore/observe/observation.h"

namespace roulette::chaos::fault {

// In their order. Those of only some operations count if every operation has none.
[[nodiscard]] inline std::vector<const explore::Step*> irreversible_steps(
    const explore::Observation& observation) {
  std::vector<const explore::Step*> out;
  for (const std::vector<explore::Step>* steps : {&observation.steps, &observation.background}) {
    for (const explore::Step& step : *steps) {
      if (step.irreversible) out.push_back(&step);
    }
    if (!out.empty()) break;
  }
  return out;
}

}  // namespace roulette::chaos::fault
