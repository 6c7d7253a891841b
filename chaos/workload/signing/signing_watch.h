// Violations that a signer's responses show at once, for the alarms of a run.
#pragma once

#include "chaos/record/line_check.h"
#include "chaos/workload/signing/answer_check.h"

namespace roulette::chaos::workload::signing {

// Takes the client history.
[[nodiscard]] record::LineCheck signing_check(AnswerCheck check);

}  // namespace roulette::chaos::workload::signing
