// Reading the one variable: see planted_bug.h.
//
// Invariant: nothing else of the environment is looked at.
#include "common/runtime/planted_bug.h"

#include <cstdlib>

#include "common/base/mutants.h"
#include "common/runtime/environment.h"

namespace roulette::runtime {

std::string planted_bug_wanted() {
  return environment_value(kPlantedBugVariable).value_or("");
}

Status choose_planted_bug() {
  const std::string name = planted_bug_wanted();
  if (name.empty()) return {};
#ifdef ROULETTE_MUTANTS
  if (mutants::select(name)) return {};
  return Error{ErrorKind::Usage,
               std::string(kPlantedBugVariable) + ": unknown planted bug " + name};
#else
  return Error{ErrorKind::Usage, std::string(kPlantedBugVariable) +
                                     " is set, and this build has no planted bugs (tools/mutants "
                                     "makes one that has)"};
#endif
}

}  // namespace roulette::runtime
