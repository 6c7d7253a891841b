// Violations that a signer's responses show at once, for the alarms of a run.
#pragma once

#include "chaos/base/signature/public_key.h"
#include "chaos/record/line_check.h"

namespace roulette::chaos::workload::signing {

// Takes the client history.
[[nodiscard]] record::LineCheck signing_check(signature::VerifyingKey key);

}  // namespace roulette::chaos::workload::signing
