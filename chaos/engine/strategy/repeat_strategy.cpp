// Each experiment in turn, as often as --repeat says, and then compared with its --baseline.
//
// Invariant: a baseline is an authentic bundle or a finished run's folder that passed. Anything
// else that was named is refused before anything starts; inside a folder it is skipped by name. An
// experiment without a baseline of the same test is refused then, too.
#include "chaos/engine/strategy/repeat_strategy.h"

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <iostream>
#include <optional>
#include <utility>

#include "chaos/base/attestation/operator_key.h"
#include "chaos/engine/strategy/dry_run.h"
#include "chaos/engine/strategy/progress.h"
#include "chaos/engine/strategy/strategy.h"
#include "chaos/evidence/bundle.h"
#include "chaos/evidence/govern/governed.h"
#include "chaos/evidence/programme/evidence_run.h"
#include "chaos/evidence/programme/regression.h"
#include "chaos/evidence/views.h"
#include "chaos/experiment/desktop_files.h"
#include "chaos/judge/verdict_summary.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::engine {
namespace {

namespace fs = std::filesystem;
using evidence::programme::EvidenceRun;
using Baselines = std::vector<EvidenceRun>;

// Of a folder, these are what `roulette compare` runs; named by the user, one runs all the same.
constexpr std::string_view kForCompare = "compare-";

Result<std::vector<std::string>> experiment_files(const std::vector<std::string>& paths) {
  std::vector<std::string> files;
  std::size_t left_out = 0;
  for (const std::string& path : paths) {
    if (!fs::is_directory(path)) {
      files.push_back(path);
      continue;
    }
    std::vector<std::string> inside;
    for (const auto& entry : fs::directory_iterator(path)) {
      if (experiment::is_desktop_file(entry.path().filename().string())) continue;
      const std::string extension = entry.path().extension().string();
      if (extension != ".yaml" && extension != ".yml" && extension != ".json") continue;
      if (entry.path().filename().string().starts_with(kForCompare))
        ++left_out;
      else
        inside.push_back(entry.path().string());
    }
    if (inside.empty())
      return Error{ErrorKind::Usage, path + ": no experiment (*.yaml, *.json) in this folder"};
    std::sort(inside.begin(), inside.end());
    files.insert(files.end(), inside.begin(), inside.end());
  }
  if (left_out > 0)
    std::fprintf(stderr, "files named compare-* are for `roulette compare`: skipped %zu\n",
                 left_out);
  return files;
}

// The gravest of several: fail, then the user's errors, then inconclusive.
int gravest(int a, int b) {
  for (const int code : {kExitFail, kExitInternal, kExitUsage, kExitInconclusive}) {
    if (a == code || b == code) return code;
  }
  return std::max(a, b);
}

constexpr std::size_t kMostBaselines = 64;
constexpr char kJournal[] = "journal.json";  // every finished run has one
constexpr char kRegressionFile[] = "baseline.json";

Result<EvidenceRun> read_one(const std::string& path, const std::string& trusted) {
  Result<EvidenceRun> run = fs::is_directory(path)
                                ? evidence::programme::read_run_folder(path)
                                : evidence::programme::read_bundle(path, trusted);
  if (!run) return run;
  if (run->verdict.verdict == judge::VerdictKind::Pass) return run;
  const std::vector<std::string> both = judge::other_result_lines(run->verdict);
  return Error{ErrorKind::Preflight, path + " cannot be a baseline: its verdict is " +
                                         judge::verdict_name(run->verdict.verdict) +
                                         (both.empty() ? "" : "; " + both.front())};
}

// Not authentic is a finding of `verify`; here there is nothing to hold a run against.
Error refused(const Error& error) {
  const ErrorKind kind = error.kind == ErrorKind::Usage ? error.kind : ErrorKind::Preflight;
  return {kind, "--baseline " + error.message};
}

// Bundles and runs in a folder that is no run itself; nothing for any other path.
std::optional<std::vector<std::string>> inside(const std::string& path) {
  std::error_code error;
  if (!fs::is_directory(path, error) || fs::exists(fs::path(path) / kJournal, error))
    return std::nullopt;
  std::vector<std::string> out;
  for (fs::directory_iterator i(path, error), end; !error && i != end; i.increment(error)) {
    if (experiment::is_desktop_file(i->path().filename().string())) continue;
    std::error_code none;
    if (evidence::has_bundle_suffix(i->path()) || fs::exists(i->path() / kJournal, none))
      out.push_back(i->path().string());
  }
  std::sort(out.begin(), out.end());
  return out;
}

// From bundles, run folders, or folders of these. `trusted`: whose bundles, or empty.
Result<Baselines> read_baselines(const std::vector<std::string>& paths,
                                 const std::string& trusted) {
  Baselines out;
  for (const std::string& path : paths) {
    const auto found = inside(path);
    const std::vector<std::string> sources = found.value_or(std::vector{path});
    if (sources.size() + out.size() > kMostBaselines)
      return Error{ErrorKind::Usage, path + ": more than " + std::to_string(kMostBaselines) +
                                         " baselines: name the latest ones"};
    const std::size_t before = out.size();
    for (const std::string& source : sources) {
      Result<EvidenceRun> run = read_one(source, trusted);
      if (run) {
        out.push_back(std::move(run).value());
        continue;
      }
      // Named by itself it was meant; in a folder it is one of many.
      if (!found) return refused(run.error());
      std::cerr << "baseline skipped: " << run.error().message << std::endl;
    }
    if (out.size() == before)
      return Error{ErrorKind::Preflight,
                   "--baseline " + path + ": contains no authentic bundle or run that passed"};
  }
  return out;
}

// Preflight, with what differs, if no baseline is a run of this test.
Status check_covered(const Baselines& baselines, const experiment::Experiment& experiment) {
  const evidence::programme::TestPlan plan = evidence::programme::plan_of(experiment);
  std::string differs;
  for (const EvidenceRun& run : baselines) {
    const std::string difference = evidence::programme::difference(run.plan, plan);
    if (difference.empty()) return {};
    differs += "\n  " + run.source + ": a different test; it differs in " + difference;
  }
  return Error{ErrorKind::Preflight,
               experiment.path +
                   ": no baseline is a run of the same test: name one with --baseline, or run this "
                   "file separately" +
                   differs};
}

// Prints the comparison, writes baseline.json into the last run's folder, returns the exit code.
int compare_with(const Baselines& baselines, const std::vector<std::string>& run_dirs) {
  std::vector<EvidenceRun> now, before;
  for (const std::string& run_dir : run_dirs) {
    Result<EvidenceRun> run = evidence::programme::read_run_folder(run_dir);
    if (!run) return report_error(run.error());
    now.push_back(std::move(run).value());
  }
  for (const EvidenceRun& run : baselines)
    if (!now.empty() && run.plan == now.front().plan) before.push_back(run);
  const evidence::programme::Regression found = evidence::programme::against_baseline(before, now);
  std::cerr << "\n"
            << evidence::programme::regression_table(found)
            << "baseline: " << evidence::programme::holding_name(found.holding()) << std::endl;
  if (!run_dirs.empty()) {
    const Status written = write_files(
        run_dirs.back(), {{kRegressionFile, evidence::programme::regression_json(found)}});
    if (!written) return report_error(written.error());
  }
  switch (found.holding()) {
    case evidence::programme::Holding::Holds:
      return kExitPass;
    case evidence::programme::Holding::Worse:
      return kExitFail;
    case evidence::programme::Holding::Open:
      break;
  }
  return kExitInconclusive;
}

// None where none is asked for. What cannot be compared is told before the first run.
Result<Baselines> baselines_for(const std::vector<experiment::Experiment>& experiments,
                                const RunOptions& options) {
  if (options.trust && options.baselines.empty())
    return Error{ErrorKind::Usage, "--trust applies only to baselines: add --baseline"};
  std::string trusted;
  if (options.trust) {
    const auto named = trusted_fingerprint(*options.trust);
    if (!named) return named.error();
    trusted = *named;
  }
  Result<Baselines> out = read_baselines(options.baselines, trusted);
  if (!out || options.baselines.empty()) return out;
  for (const experiment::Experiment& experiment : experiments)
    if (const Status covered = check_covered(*out, experiment); !covered) return covered.error();
  return out;
}

JunitSuite command_suite(int exit_code) {
  const JunitResult result = exit_code == kExitPass   ? JunitResult::Passed
                             : exit_code == kExitFail ? JunitResult::Failure
                                                      : JunitResult::Error;
  return {"roulette run", {{"exit code", result, "not every run passed: see the output"}}};
}

Status write_junit(const RunOptions& options, const std::vector<JunitSuite>& suites) {
  if (options.junit.empty() || options.dry_run) return {};
  const Status written = runtime::write_file_durably(
      options.junit, as_bytes(junit_text("roulette run", suites)), 0644);
  if (written) return {};
  return Error{ErrorKind::Preflight, "--junit: " + written.error().message};
}

class Repeat final : public Strategy {
 public:
  Repeat(const std::vector<experiment::Experiment>& experiments, const Baselines& baselines,
         const RunOptions& options)
      : experiments_(experiments),
        baselines_(baselines),
        options_(options),
        wanted_(experiments.size() * options.repeat) {}

  Result<std::optional<PlannedRun>> next() override {
    if (runs_.size() == wanted_) return std::optional<PlannedRun>();
    const experiment::Experiment& experiment = experiment_of_run(runs_.size());
    const std::string number = std::to_string(runs_.size() + 1) + " of " + std::to_string(wanted_);
    return std::optional(
        PlannedRun{experiment, wanted_ > 1 ? number + ": " + experiment.path : ""});
  }

  Status record(const RunResult& run) override {
    runs_.push_back(run);
    const bool ends_command = wanted_ == 1 && options_.baselines.empty();
    code_ = gravest(code_, report_run(run, options_, ends_command));
    if (run.end) finished_.push_back(run.end->run_dir);
    const bool last_repeat = runs_.size() % options_.repeat == 0;
    if (last_repeat && !run.stopped && !options_.baselines.empty())
      code_ = gravest(code_, compare_with(baselines_, std::exchange(finished_, {})));
    return {};
  }

  // Also a case for the whole command, so that a slower build or a run that did not take place is
  // never green.
  [[nodiscard]] std::vector<JunitSuite> junit_suites(int exit_code) const {
    std::vector<JunitSuite> out{command_suite(exit_code)};
    for (std::size_t i = 0; i < runs_.size(); ++i) {
      const std::string name = std::to_string(i + 1) + " " + experiment_of_run(i).path + ": ";
      const Result<RunEnd>& end = runs_[i].end;
      for (JunitSuite& suite :
           end ? evidence::junit_suites(end->verdict)
               : std::vector<JunitSuite>{
                     {"verdict", {{"verdict", JunitResult::Error, end.error().message}}}}) {
        suite.name.insert(0, name);
        out.push_back(std::move(suite));
      }
    }
    return out;
  }

  Result<int> conclude() override {
    if (wanted_ == 1) return code_;
    std::fputs("\n", stderr);
    std::fprintf(stderr, kRow, "experiment", "verdict", "settled", "faults", "time",
                 "reason, or run folder");
    for (std::size_t i = 0; i < runs_.size(); ++i) print_row(experiment_of_run(i), runs_[i]);
    if (runs_.size() < wanted_)
      std::fprintf(stderr, "stopped after %zu of %zu runs\n", runs_.size(), wanted_);
    return code_;
  }

 private:
  static constexpr char kRow[] = "%-32s %-13s %9s %12s %12s   %s\n";

  [[nodiscard]] const experiment::Experiment& experiment_of_run(std::size_t number) const {
    return experiments_[number / options_.repeat];
  }

  static void print_row(const experiment::Experiment& experiment, const RunResult& run) {
    const std::string name = fs::path(experiment.path).filename().string();
    const std::string took = duration_text(run.took_s);
    if (!run.end) {
      std::fprintf(stderr, kRow, name.c_str(), "none", "-", "-", took.c_str(), "error: see above");
      return;
    }
    const judge::Verdict& v = run.end->verdict;
    const std::string faults =
        std::to_string(v.faults_proven) + " of " + std::to_string(v.faults_requested);
    std::fprintf(stderr, kRow, name.c_str(), judge::verdict_name(v.verdict),
                 std::to_string(v.load_settled).c_str(), faults.c_str(), took.c_str(),
                 v.reasons.empty() ? run.end->run_dir.c_str() : v.reasons.front().c_str());
  }

  const std::vector<experiment::Experiment>& experiments_;
  const Baselines& baselines_;
  const RunOptions& options_;
  std::size_t wanted_;
  std::vector<RunResult> runs_;
  std::vector<std::string> finished_;  // run folders not yet compared with the baselines
  int code_ = kExitPass;
};

}  // namespace

Result<int> run_command(const RunOptions& options) {
  // First, so that no earlier result stays in the file, however this command ends.
  if (const Status begun = write_junit(options, {command_suite(kExitInconclusive)}); !begun)
    return begun.error();
  const auto files = experiment_files(options.paths);
  if (!files) return files.error();
  int code = kExitPass;
  // A wrong file is told of before the first one runs, not an hour later.
  std::vector<experiment::Experiment> experiments;
  RunOptions reading = options;
  reading.stack_use = options.dry_run ? experiment::StackUse::Check : experiment::StackUse::Run;
  for (const std::string& file : *files) {
    Result<experiment::Experiment> experiment = experiment_of(file, reading);
    if (experiment)
      experiments.push_back(std::move(experiment).value());
    else
      code = gravest(code, report_error(experiment.error()));
  }
  if (code != kExitPass) return code;
  for (const experiment::Experiment& experiment : experiments)
    if (const auto folder = evidence::govern::folder_to_obey(options.govern, &experiment); !folder)
      return folder.error();
  const Result<Baselines> baselines = baselines_for(experiments, options);
  if (!baselines) return baselines.error();
  if (options.dry_run) {
    for (const experiment::Experiment& experiment : experiments) {
      print_schedule(experiment);
      if (const Status found = dry_run(experiment, options); !found)
        code = gravest(code, report_error(found.error()));
    }
    if (code == kExitPass) std::cerr << "the dry run found no problem\n";
    return code;
  }
  Repeat repeat(experiments, *baselines, options);
  Result<int> result = run_series(repeat, options);
  const Status written =
      write_junit(options, repeat.junit_suites(result ? *result : kExitInconclusive));
  if (written || !result) return result;
  return gravest(*result, report_error(written.error()));
}

}  // namespace roulette::chaos::engine
