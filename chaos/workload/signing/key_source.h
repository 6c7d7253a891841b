// Reads the test key from the file or URL that the experiment names, once the parts serve.
//
// Invariant: all runs of a series use the key that the first one read. A signer that has lost its
// key and made another must not pass under the new one. No error quotes what was read.
#pragma once

#include <string>

#include "chaos/workload/signing/signing_plan.h"

namespace roulette::chaos::workload::signing {

// The plan with its `test_key`. `series`: the folder of the run's series; may be empty. Blocks.
[[nodiscard]] Result<SigningPlan> with_key_read(SigningPlan plan, const std::string& series);

}  // namespace roulette::chaos::workload::signing
