// `preflight:` of an experiment: a list that is executed before anything starts.
//
// Invariant: a run exists only where every check of its file was found in order. Each one is made
// although an earlier one failed, so that all remedies are told at once. Nobody is struck here;
// what a command does is its author's business.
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
