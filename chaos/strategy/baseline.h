// `roulette run --baseline`: earlier runs that a new one is held against.
//
// Invariant: a baseline is an authentic bundle or a finished run's folder that passed; whatever
// else was named is refused before anything starts, and of a folder left out by name. An experiment
// without a baseline of the same test is refused then, too.
#pragma once

#include <string>
#include <vector>

#include "chaos/programme/evidence_run.h"

namespace roulette::chaos {

class Baselines {
 public:
  // Bundles, run folders, or folders of these. `trusted`: whose bundles, or empty.
  [[nodiscard]] static Result<Baselines> read(const std::vector<std::string>& paths,
                                              const std::string& trusted);
  // Preflight, with what differs, where none is of this test.
  [[nodiscard]] Status cover(const Experiment& experiment) const;
  // Prints the lines, writes baseline.json into the last run's folder, and returns the exit code.
  [[nodiscard]] int judge(const std::vector<std::string>& run_dirs) const;

 private:
  std::vector<programme::EvidenceRun> runs_;
};

}  // namespace roulette::chaos
