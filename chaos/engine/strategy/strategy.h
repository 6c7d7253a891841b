// A strategy turns one request into a series of runs and combines their verdicts. run_series() is
// the only loop that carries a series out.
//
// Invariant: a series is never a pass if it was stopped, or if one of its runs ended in an error
// that was neither retried nor judged by the strategy. Every such error is printed. A strategy
// starts no run itself, so governance, signals and the emergency stop apply to all of them alike.
#pragma once

#include <cstdint>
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
  std::uint32_t copy = 0;       // see RunResult
  std::optional<std::uint32_t> approved_s = {};  // see RunSettings
};

class Strategy {
 public:
  // Nothing when the series is complete or, if runs are in progress, until one has ended. An error
  // ends the series without a conclusion.
  [[nodiscard]] virtual Result<std::optional<PlannedRun>> next() = 0;
  // Takes the result of a run that next() returned. An error counts as an error of that run.
  [[nodiscard]] virtual Status record(const RunResult& run) = 0;
  // Reports the combined result and returns its exit code. Also called if the series was stopped.
  [[nodiscard]] virtual Result<int> conclude() = 0;
  // Whether conclude() itself refuses a pass after any error that could hide a failure.
  [[nodiscard]] virtual bool judges_errors() const { return false; }

 protected:
  ~Strategy() = default;
};

// Where the runs of a series take place.
class Runner {
 public:
  // Always, if no run is in progress.
  [[nodiscard]] virtual bool has_room() const = 0;
  // Whether the tool has got a signal that no run reports.
  [[nodiscard]] virtual bool was_signalled() const { return false; }
  virtual void start(const PlannedRun& planned, const RunOptions& options) = 0;
  // Until a run has ended. Nothing if it has got room before that.
  [[nodiscard]] virtual std::optional<RunResult> wait() = 0;

 protected:
  ~Runner() = default;
};

// Returns the exit code, once every run that was started is recorded.
[[nodiscard]] int run_series(Strategy& strategy, const RunOptions& options, Runner& runner);
// With one run at a time, in this process. Tests replace `run`.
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
