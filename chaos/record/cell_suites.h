// The test suites of cells_junit() (cell_result.h), for a caller that adds properties to them.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "chaos/base/text/junit_text.h"
#include "chaos/record/cell_result.h"

namespace roulette::chaos::record {

// One for each point, and named after it.
[[nodiscard]] std::vector<JunitSuite> cell_suites(std::span<const CellResult> cells,
                                                  std::string (*name_of)(const CellResult&));

}  // namespace roulette::chaos::record
