// One experiment, from its file to a verdict that is told: what `roulette run` does with each.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "chaos/run/run.h"
#include "chaos/text/exit_code.h"

namespace roulette::chaos {

struct RunOptions : RunSettings {
  std::vector<std::string> paths;  // experiment files or folders of them
  std::optional<std::uint64_t> seed;
  std::optional<std::uint32_t> duration_s;
  std::vector<std::string> variables;  // "NAME=VALUE" (chaos/experiment/variables.h)
  bool json = false;
  bool dry_run = false;  // prints the schedule, starts nothing
  std::uint32_t repeat = 1;            // each experiment so many times
  std::vector<std::string> baselines;  // bundles or runs that it is held against (baseline.h)
  std::optional<std::string> trust;    // whose bundles: a fingerprint or a key's file
  std::string program;   // as it was called, for the words at the end
  std::string govern, key;  // a governance folder and who acts; empty: governed.h says
  // Called as each phase begins, while the processes run.
  std::function<void(const std::string& phase, const Victims& processes)> on_phase;
};
// One experiment to its verdict, which is written and not printed.
[[nodiscard]] Result<RunEnd> run_experiment(const std::string& path, const RunOptions& options);
// The same of one that was derived from a file: its text is what the run folder keeps. Seed and
// duration of the options are not looked at. `experiment.path` names the run folder.
[[nodiscard]] Result<RunEnd> run_experiment(Experiment experiment, const RunOptions& options);
// What would run, with the text that the run folder would hold.
[[nodiscard]] Result<Experiment> complete_experiment(const std::string& path,
                                                     const RunOptions& options);

// What the file says, with what the flags change.
[[nodiscard]] Result<Experiment> experiment_of(const std::string& path, const RunOptions& options);

// As the table at the end names it.
struct Ran {
  std::string path;
  int code = kExitPass;
  std::optional<RunEnd> end;  // nothing: it never came to a verdict
  double took_s = 0;
};
[[nodiscard]] Ran run_to_verdict(Experiment experiment, const RunOptions& options);

}  // namespace roulette::chaos
