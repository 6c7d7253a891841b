// Compares what explore.json claims with runs that were judged again.
//
// Invariant: if no function here reports anything for any run, every held cell was injected with
// proof in a run of the explored file that passed, and no cell of the plan was left out.
#pragma once

#include <cstddef>
#include <filesystem>
#include <string>
#include <vector>

#include "chaos/evidence/bundle.h"
#include "chaos/experiment/explore_scope.h"
#include "chaos/explore/record/exploration.h"

namespace roulette::chaos::evidence {

struct Claims {
  const explore::Exploration& exploration;
  const experiment::Experiment& explored;
  const experiment::ExploreScope& scope;

  // Each returns the claims that are false, as sentences.
  // Those that need no run: a cell or a finding must name a run with the right verdict.
  [[nodiscard]] std::vector<std::string> check_references() const;
  // `run` is the consistent result for runs[index], and `records` is its folder.
  [[nodiscard]] std::vector<std::string> check_run(std::size_t index, const Verification& run,
                                                   const std::filesystem::path& records) const;
};

}  // namespace roulette::chaos::evidence
