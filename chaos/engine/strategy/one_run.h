// One experiment, from its file to its verdict, under the governance that applies to it.
//
// Invariant: every run of every command goes through run_once(). Progress goes to stderr.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "chaos/base/text/exit_code.h"
#include "chaos/engine/run.h"
#include "chaos/experiment/stack_kind.h"

namespace roulette::chaos::engine {

struct RunOptions : RunSettings {
  std::vector<std::string> paths;  // experiment files or folders of them
  std::optional<std::uint64_t> seed;
  std::optional<std::uint32_t> duration_s;
  std::vector<std::string> variables;  // "NAME=VALUE" (chaos/experiment/variables.h)
  bool json = false;
  bool dry_run = false;                // prints the schedule, starts nothing
  std::uint32_t repeat = 1;            // each experiment so many times
  std::vector<std::string> baselines;  // bundles or runs to compare it with
  std::optional<std::string> trust;    // whose bundles: a fingerprint or a key's file
  std::string junit;                   // a file for the results of all runs
  std::string program = "roulette";    // as it was called, for the suggested next command
  std::string govern, key;             // a governance folder and who acts; empty: governed.h says
  // Nothing: the command starts no stack to complete its file (described_stack.h).
  std::optional<experiment::StackUse> stack_use;
  // Called as each phase begins, while the processes run.
  std::function<void(const std::string& phase, const targets::Victims& processes)> on_phase;
};

// Reads the file and applies the flags that override it.
[[nodiscard]] Result<experiment::Experiment> experiment_of(const std::string& path,
                                                           const RunOptions& options);
// The same, with the text that the run folder would hold.
[[nodiscard]] Result<experiment::Experiment> complete_experiment(const std::string& path,
                                                                 const RunOptions& options);

// Sets what the commands of a system's parts can name, wherever a copy of their file lies: this
// program, and the experiments that are shipped with it. run_once() calls it.
void set_environment();

struct RunResult {
  Result<RunEnd> end;    // an error: there is no verdict
  bool stopped = false;  // by a signal or by the emergency stop: no further run may start
  double took_s = 0;
  bool logged = false;                   // the audit log has it
  bool began_load = false;               // false: it has injected no fault
  std::uint32_t copy = 0;                // of the system (copy_runner.h); 0: the original
  std::vector<std::string> deaths = {};  // of parts that no fault ended
  Cleanup cleanup = {};
};
// The verdict is written, not printed. `experiment.path` names the run folder. The seed and the
// duration of `options` are not used.
[[nodiscard]] RunResult run_once(const experiment::Experiment& experiment,
                                 const RunOptions& options);
[[nodiscard]] Result<RunEnd> run_experiment(const experiment::Experiment& experiment,
                                            const RunOptions& options);

// Prints the result as `roulette run` does, apart from an error's text, and returns its exit code.
[[nodiscard]] int report_run(const RunResult& run, const RunOptions& options, bool ends_command);

}  // namespace roulette::chaos::engine
