// Defaults that are written into a file when it is loaded for a run. The stored experiment is then
// explicit, and a later release draws the same schedule from it, whatever its own defaults are.
//
// Invariant: a completion changes nothing in a file that it has completed.
#pragma once

#include "chaos/experiment/experiment.h"
#include "common/base/result.h"
#include "common/json/json.h"

namespace roulette::chaos::experiment {

// Registered (registry.h) under any name.
struct InputCompletion {
  // `written` is a valid experiment on a user's own system, and `extension` is its own in the long
  // form. Each completion gets the result of those before it.
  void (*complete)(const Experiment& written, json& extension) = nullptr;
};

// For a completion that has added a rule to those of `sequence.closing`, if the file has any.
void count_closing_rule(json& extension);

// An error is passed on. A survey is refused: only stored runs may be surveys.
[[nodiscard]] Result<Experiment> completed(Result<Experiment> written);

}  // namespace roulette::chaos::experiment
