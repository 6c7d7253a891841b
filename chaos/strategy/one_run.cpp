// See one_run.h.
#include "chaos/strategy/one_run.h"

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <iostream>

#include "chaos/evidence/signing/operator_key.h"
#include "chaos/experiment/experiment_input.h"
#include "chaos/experiment/request_checks.h"
#include "chaos/experiment/variables.h"
#include "chaos/govern/governed.h"
#include "chaos/judge/requirements.h"
#include "chaos/process/own_files.h"
#include "chaos/strategy/progress.h"
#include "chaos/target/cluster/remote_etcd.h"

namespace roulette::chaos {
namespace {

namespace fs = std::filesystem;

// What a run does, as lines on stderr.
class Printed final : public RunWatcher {
 public:
  explicit Printed(const RunOptions& options) : options_(options) {}
  void began(const Experiment& experiment, const std::string& run_dir) override {
    progress_.emplace(experiment.workload.duration_s, run_dir);
  }
  void phase(const std::string& name, const Victims& victims) override {
    if (options_.on_phase) options_.on_phase(name, victims);
  }
  void say(const std::string& line) override {
    if (progress_)
      progress_->line(line);
    else
      std::fprintf(stderr, "%s\n", line.c_str());  // before its folder is there
  }
  void progress(const LoadProgress& facts) override { progress_->show(facts); }

 private:
  const RunOptions& options_;
  std::optional<Progress> progress_;
};

// Whose bundle of this run it would be.
void print_operator() {
  const Result<fs::path> path = evidence::default_key_path();
  const auto key = path ? evidence::read_operator_key(*path) : path.error();
  if (key) {
    std::cerr << "operator key " << evidence::fingerprint(key->public_key())
              << " signs what `roulette bundle` makes of this\n";
  } else {
    std::cerr << "nobody's key would sign a bundle of this: " << key.error().message << "\n";
  }
}

// What the commands of a system's parts can name, wherever a copy of their file lies: this program,
// and the experiments that are shipped with it.
void set_environment() {
  std::error_code error;
  ::setenv("ROULETTE", fs::read_symlink("/proc/self/exe", error).c_str(), 1);
  if (const auto folder = shipped(Shipped::Experiments))
    ::setenv("ROULETTE_EXPERIMENTS", folder->c_str(), 1);
}

}  // namespace

Result<Experiment> experiment_of(const std::string& path, const RunOptions& options) {
  const Result<Variables> variables = parse_variables(options.variables);
  if (!variables) return variables.error();
  Result<Experiment> experiment = load_experiment_input(path, *variables);
  if (!experiment) return experiment;
  if (names_members(options.binaries)) experiment = on_remote_etcd(*experiment);
  if (!experiment) return experiment;
  if (const Status sendable = check_requests(*experiment); !sendable) return sendable.error();
  if (const std::string secret = secret_in_file(*experiment); !secret.empty())
    std::cerr << "warning: " << path << ", " << secret << ". The run cannot be bundled\n";
  if (options.seed) experiment->seed = *options.seed;
  if (options.duration_s) experiment->workload.duration_s = *options.duration_s;
  if (experiment->workload.duration_s <= experiment->workload.undisturbed_s) {
    return Error{ErrorKind::Usage, "--duration " + std::to_string(experiment->workload.duration_s) +
                                       " leaves no time for faults after undisturbed_s"};
  }
  return experiment;
}

Ran run_to_verdict(Experiment experiment, const RunOptions& options) {
  Ran ran;
  ran.path = experiment.path;
  const auto began = std::chrono::steady_clock::now();
  Result<RunEnd> end = run_experiment(std::move(experiment), options);
  ran.took_s = std::chrono::duration<double>(std::chrono::steady_clock::now() - began).count();
  if (!end) {
    ran.code = report_error(end.error());
    return ran;
  }
  if (options.json) std::cout << check::verdict_json(end->verdict) << std::endl;
  print_operator();
  print_verdict(end->verdict, end->run_dir, options.program);
  ran.code = check::verdict_exit_code(end->verdict.verdict);
  ran.end = std::move(end).value();
  return ran;
}

Result<RunEnd> run_experiment(const std::string& path, const RunOptions& options) {
  Result<Experiment> experiment = experiment_of(path, options);
  if (!experiment) return experiment.error();
  return run_experiment(std::move(experiment).value(), options);
}

Result<RunEnd> run_experiment(Experiment experiment, const RunOptions& options) {
  Result<Experiment> complete = check::with_requirements(experiment);
  if (!complete) return complete.error();
  auto seat = seat_for_run(*complete, options.govern, options.key);
  if (!seat) return seat.error();
  RunSettings settings = options;
  settings.seat = std::move(seat).value();
  if (complete->system) set_environment();
  Printed printed(options);
  return Run(std::move(complete).value(), settings, printed).execute();
}

Result<Experiment> complete_experiment(const std::string& path, const RunOptions& options) {
  Result<Experiment> experiment = experiment_of(path, options);
  if (!experiment) return experiment;
  return check::with_requirements(*experiment);
}

}  // namespace roulette::chaos
