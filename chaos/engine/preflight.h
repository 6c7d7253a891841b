// `preflight:` of an experiment: a list that is executed before anything starts.
//
// Invariant: a run starts only if every check of its file has passed. Each check runs even if an
// earlier one failed, so that all remedies are reported at once. No fault is injected here; a
// command's author is responsible for what it does.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "chaos/experiment/experiment.h"
#include "chaos/experiment/run_rules.h"

namespace roulette::chaos::engine {

// Preflight, with all that is not in order. `say` gets a line for each check.
[[nodiscard]] Status preflight(const experiment::Experiment& experiment,
                               const std::vector<experiment::PreflightCheck>& checks,
                               const std::string& runs_dir,
                               const std::function<void(const std::string& line)>& say);

}  // namespace roulette::chaos::engine
