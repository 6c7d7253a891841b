// The hunts of `roulette mutants`, which only a build with planted bugs has.
//
// Invariant: a row of the table decides what has to fail; nothing here adds to it.
#pragma once

#include <string>
#include <vector>

#include "chaos/cluster/sweep/sweep.h"
#include "chaos/engine/subject_flags.h"
#include "common/base/mutants.h"

namespace roulette::chaos::cluster {

struct MutantOptions : SweepOptions {
  std::string runs_dir = "runs/mutants";
  std::string cells_dir = "chaos/cluster/mutants";  // experiments of the live hunt
  engine::FlagValues subject_flags;
};

#ifdef ROULETTE_MUTANTS
// Each prints a table and returns the exit code. Bugs that it cannot hunt are left out.
[[nodiscard]] int hunt_simulated(const MutantOptions& options,
                                 const std::vector<const mutants::Mutant*>& wanted);
[[nodiscard]] int hunt_live(const MutantOptions& options,
                            const std::vector<const mutants::Mutant*>& wanted);
#endif

}  // namespace roulette::chaos::cluster
