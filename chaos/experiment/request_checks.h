// What is checked of an experiment's requests and secrets when it is about to run or to be bundled.
//
// Invariant: nothing here is called when a finished run is read, so a stricter check makes no
// stored run or bundle unreadable. No message quotes a secret.
#pragma once

#include <string>

#include "chaos/experiment/experiment.h"
#include "common/base/result.h"

namespace roulette::chaos::experiment {

// ErrorKind::Usage ("FILE:LINE: what") for a request that would not be sent as it is meant.
[[nodiscard]] Status check_requests(const Experiment& experiment);

// The first password or token that is written in the file itself, as "line 12: what, and what to
// write instead"; empty: none was found.
[[nodiscard]] std::string secret_in_file(const Experiment& experiment);

}  // namespace roulette::chaos::experiment
