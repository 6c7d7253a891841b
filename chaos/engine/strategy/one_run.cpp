// See one_run.h.
#include "chaos/engine/strategy/one_run.h"

#include <cstdlib>
#include <filesystem>
#include <iostream>

#include "chaos/base/attestation/operator_key.h"
#include "chaos/base/process/own_files.h"
#include "chaos/engine/strategy/described_stack.h"
#include "chaos/engine/strategy/progress.h"
#include "chaos/engine/strategy/verdict_text.h"
#include "chaos/evidence/govern/governed.h"
#include "chaos/experiment/registry.h"
#include "chaos/experiment/request_checks.h"
#include "chaos/experiment/subject_plan.h"
#include "chaos/experiment/variables.h"
#include "common/runtime/clock.h"

namespace roulette::chaos::engine {
namespace {

namespace fs = std::filesystem;

void print_operator_key() {
  const Result<fs::path> path = default_key_path();
  const auto key = path ? read_operator_key(*path) : path.error();
  if (key) {
    std::cerr << "`roulette bundle` will sign this run with operator key "
              << fingerprint(key->public_key()) << "\n";
  } else {
    std::cerr << "note: signing this run later will need a key: " << key.error().message << "\n";
  }
}

// Approvers sign an experiment's file, so one that was built in code runs only without governance.
Result<std::optional<evidence::govern::Actor>> actor_of(const experiment::Experiment& experiment,
                                                        const RunOptions& options) {
  if (!experiment.text.empty())
    return evidence::govern::actor_for_run(experiment, options.govern, options.key);
  const auto obeyed = evidence::govern::folder_to_obey(options.govern);
  if (!obeyed) return obeyed.error();
  const std::optional<std::string>& folder = *obeyed;
  if (!folder) return std::optional<evidence::govern::Actor>();
  return Error{ErrorKind::Preflight,
               "a run without an experiment file cannot be approved under " + *folder};
}

}  // namespace

void set_environment() {
  std::error_code error;
  ::setenv("ROULETTE", fs::read_symlink("/proc/self/exe", error).c_str(), 1);
  if (const auto folder = shipped(Shipped::Experiments))
    ::setenv("ROULETTE_EXPERIMENTS", folder->c_str(), 1);
}

Result<experiment::Experiment> experiment_of(const std::string& path, const RunOptions& options) {
  const Result<experiment::Variables> variables = experiment::parse_variables(options.variables);
  if (!variables) return variables.error();
  Result<experiment::Experiment> experiment = load_with_stack(path, *variables, options);
  if (!experiment) return experiment;
  for (const auto& [name, flag] : experiment::registry().all<SubjectFlag>()) {
    const std::string value = flag_value(options.subject_flags, name);
    if (flag->apply != nullptr && !value.empty()) experiment = flag->apply(*experiment, value);
    if (!experiment) return experiment;
  }
  if (const Status sendable = experiment::check_requests(*experiment); !sendable)
    return sendable.error();
  if (options.seed) experiment->seed = *options.seed;
  if (options.duration_s) experiment->workload.duration_s = *options.duration_s;
  if (experiment->workload.duration_s <= experiment->workload.undisturbed_s) {
    return Error{ErrorKind::Usage, "--duration " + std::to_string(experiment->workload.duration_s) +
                                       " leaves no time for faults after undisturbed_s"};
  }
  return experiment;
}

RunResult run_once(const experiment::Experiment& experiment, const RunOptions& options) {
  const double began_s = runtime::monotonic_s();
  Result<experiment::Experiment> complete =
      experiment.text.empty() ? experiment : experiment::with_defaults(experiment);
  if (!complete) return {complete.error()};
  auto actor = actor_of(*complete, options);
  if (!actor) return {actor.error()};
  RunSettings settings = options;
  settings.actor = std::move(actor).value();
  set_environment();
  Progress progress(options.on_phase);
  Run run(std::move(complete).value(), settings, progress);
  Result<RunEnd> end = run.execute();
  return {std::move(end),
          run.signalled() || run.emergency_stopped(),
          runtime::monotonic_s() - began_s,
          run.logged(),
          run.began_load(),
          0,
          run.deaths(),
          run.cleanup()};
}

Result<RunEnd> run_experiment(const experiment::Experiment& experiment, const RunOptions& options) {
  return run_once(experiment, options).end;
}

int report_run(const RunResult& run, const RunOptions& options, bool ends_command) {
  if (!run.end) return exit_code(run.end.error().kind);
  const RunEnd& end = *run.end;
  if (options.json) std::cout << judge::verdict_json(end.verdict) << std::endl;
  print_operator_key();
  for (const std::string& death : run.deaths) std::cerr << "\n" << death << "\n";
  (ends_command ? print_final_verdict : print_verdict)(end.verdict, end.run_dir, options.program);
  return judge::verdict_exit_code(end.verdict.verdict);
}

Result<experiment::Experiment> complete_experiment(const std::string& path,
                                                   const RunOptions& options) {
  Result<experiment::Experiment> experiment = experiment_of(path, options);
  if (!experiment) return experiment;
  return experiment::with_defaults(*experiment);
}

}  // namespace roulette::chaos::engine
