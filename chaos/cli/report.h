// The HTML page of a run or an exploration, for `roulette report` and `roulette bundle`.
#pragma once

#include <string>

#include "common/base/result.h"

namespace roulette::chaos::cli {

// Writes `page` and prints nothing. `web_dir` holds render.mjs; empty: the installed one.
// Preflight, with the remedy, if this machine lacks something.
[[nodiscard]] Status make_report(const std::string& run_dir, const std::string& page,
                                 const std::string& web_dir);

// The same from the report.json of a run.
[[nodiscard]] Status render_report(const std::string& model, const std::string& page,
                                   const std::string& web_dir);

}  // namespace roulette::chaos::cli
