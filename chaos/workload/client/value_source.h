// Reads the value of a ValueSource.
//
// Invariant: no error quotes what was read.
#pragma once

#include <string>

#include "chaos/workload/client/value_source_plan.h"
#include "common/base/result.h"

namespace roulette::chaos::workload {

// Blocks. A URL that does not serve yet is asked again for 30 s.
[[nodiscard]] Result<std::string> value_at_source(const ValueSource& source);

}  // namespace roulette::chaos::workload
