// A strategy turns one request into a series of runs and combines their verdicts. run_series() is
// the only loop that carries a series out.
//
// Invariant: a series is never a pass if it was stopped, or if one of its runs ended in an error
// and was not retried, whatever the strategy concludes. Every such error is printed. A strategy
// starts no run itself, so governance, signals and the emergency stop apply to all of them alike.
#pragma once

#include <filesystem>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "chaos/engine/strategy/one_run.h"

namespace roulette::chaos::engine {

struct PlannedRun {
  experiment::Experiment experiment;
  std::string heading;          // printed before the run, unless empty
  bool retry = false;           // it replaces the previous run, and that run's error
  RunScript* script = nullptr;  // injects the faults in place of the experiment's schedule
};

class Strategy {
 public:
  // Nothing when the series is complete. An error ends the series without a conclusion.
  [[nodiscard]] virtual Result<std::optional<PlannedRun>> next() = 0;
  // Takes the result of the run that next() returned. An error counts as an error of that run.
  [[nodiscard]] virtual Status record(const RunResult& run) = 0;
  // Reports the combined result and returns its exit code. Also called if the series was stopped.
  [[nodiscard]] virtual Result<int> conclude() = 0;

 protected:
  ~Strategy() = default;
};

// Returns the exit code. Tests replace `run`.
[[nodiscard]] int run_series(Strategy& strategy, const RunOptions& options,
                             const std::function<RunResult(const experiment::Experiment&,
                                                           const RunOptions&)>& run = run_once);

// Creates the folder for a series' own report: `out_dir`, or else <runs_dir>/<UTC time>-<label>.
[[nodiscard]] Result<std::filesystem::path> make_series_folder(const std::string& runs_dir,
                                                               const std::string& out_dir,
                                                               const std::string& label);
[[nodiscard]] Status write_files(const std::filesystem::path& folder,
                                 const std::map<std::string, std::string>& text_by_name);

}  // namespace roulette::chaos::engine
