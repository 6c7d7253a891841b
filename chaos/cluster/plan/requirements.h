// Which invariants a run must show whose file names none (`require`): those that its faults can
// trigger.
//
// Invariant: what can be triggered is required, so a fault that missed it leaves the verdict
// inconclusive; a list that somebody wrote stays as it is. The answer goes into the run's own
// experiment.yaml: whoever judges the run later, with other rules or another program, reads it
// there.
#pragma once

#include "chaos/experiment/experiment.h"

namespace roulette::chaos::cluster {

// The same experiment with its requirements written out, in `text` too, where the file names none
// and not all apply. It requires all of kInvariants, except
//   nonce-never-reused     where the scheme signs without nonces;
//   safe-refusal           where no fault can keep more than n-t signers away at once for as long
//                          as it takes to see a refusal (kLeastLossMs).
[[nodiscard]] Result<experiment::Experiment> with_requirements(
    const experiment::Experiment& experiment);
// The same for one that was derived: what its text says is replaced.
[[nodiscard]] Result<experiment::Experiment> with_new_requirements(
    const experiment::Experiment& experiment);

}  // namespace roulette::chaos::cluster
