// docs/reference/findings.md: every finding code with its message and remedy, from the judge's own
// tables.
#pragma once

#include <string>

namespace roulette::chaos::evidence::programme {

[[nodiscard]] std::string findings_markdown();

}  // namespace roulette::chaos::evidence::programme
