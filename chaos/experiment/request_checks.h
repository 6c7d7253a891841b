// What is checked of an experiment's requests when it is about to run.
//
// Invariant: nothing here is called when a finished run is read, so a stricter check makes no
// stored run or bundle unreadable. No message quotes a secret.
#pragma once

#include "chaos/experiment/experiment.h"
#include "common/base/result.h"

namespace roulette::chaos::experiment {

// ErrorKind::Usage ("FILE:LINE: what") for a request that would not be sent as it is meant.
[[nodiscard]] Status check_requests(const Experiment& experiment);

}  // namespace roulette::chaos::experiment
