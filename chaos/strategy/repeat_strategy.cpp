// `roulette run`: one experiment after the other, each to a verdict. See commands.h.
#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <iostream>

#include "chaos/evidence/signing/operator_key.h"
#include "chaos/experiment/desktop_files.h"
#include "chaos/experiment/schedule.h"
#include "chaos/govern/governed.h"
#include "chaos/strategy/baseline.h"
#include "chaos/strategy/dry_run.h"
#include "chaos/strategy/one_run.h"
#include "chaos/strategy/repeat_strategy.h"

namespace roulette::chaos {
namespace {

namespace fs = std::filesystem;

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
      if (is_desktop_file(entry.path().filename().string())) continue;
      const std::string extension = entry.path().extension().string();
      if (extension != ".yaml" && extension != ".yml" && extension != ".json") continue;
      if (entry.path().filename().string().starts_with(kForCompare)) ++left_out;
      else inside.push_back(entry.path().string());
    }
    if (inside.empty())
      return Error{ErrorKind::Usage, path + ": no experiment (*.yaml, *.json) in this folder"};
    std::sort(inside.begin(), inside.end());
    files.insert(files.end(), inside.begin(), inside.end());
  }
  if (left_out > 0)
    std::fprintf(stderr, "%zu files named compare-* are left to `roulette compare`\n", left_out);
  return files;
}

void print_schedule(const Experiment& experiment) {
  const Schedule schedule = draw_schedule(experiment);
  for (const FaultInstance& instance : schedule.instances) std::cout << describe(instance) << "\n";
  std::cout << "schedule_hash " << to_hex(schedule.hash) << "\n";
}

// The gravest of several: fail, then the user's errors, then inconclusive.
int gravest(int a, int b) {
  for (const int code : {kExitFail, kExitInternal, kExitUsage, kExitInconclusive}) {
    if (a == code || b == code) return code;
  }
  return std::max(a, b);
}

void print_suite(const std::vector<Ran>& all, std::size_t wanted) {
  std::fprintf(stderr, "\n%-32s %-13s %9s %12s %8s   %s\n", "experiment", "verdict", "settled",
               "faults", "seconds", "why, or where the records are");
  for (const Ran& ran : all) {
    const std::string name = fs::path(ran.path).filename().string();
    if (!ran.end) {
      std::fprintf(stderr, "%-32s %-13s %9s %12s %8.0f   its error is above\n", name.c_str(),
                   "none", "-", "-", ran.took_s);
      continue;
    }
    const check::Verdict& v = ran.end->verdict;
    const std::string faults =
        std::to_string(v.faults_proven) + " of " + std::to_string(v.faults_requested);
    std::fprintf(stderr, "%-32s %-13s %9llu %12s %8.0f   %s\n", name.c_str(),
                 check::verdict_name(v.verdict), static_cast<unsigned long long>(v.load_settled),
                 faults.c_str(), ran.took_s,
                 v.reasons.empty() ? ran.end->run_dir.c_str() : v.reasons.front().c_str());
  }
  if (all.size() < wanted)
    std::fprintf(stderr, "interrupted: %zu of %zu were not run\n", wanted - all.size(), wanted);
}

// None where none is asked for. What cannot be compared is told before the first run.
Result<Baselines> baselines_for(const std::vector<Experiment>& experiments,
                                const RunOptions& options) {
  if (options.trust && options.baselines.empty())
    return Error{ErrorKind::Usage, "--trust says whose baseline counts: add --baseline"};
  std::string trusted;
  if (options.trust) {
    const auto named = evidence::trusted_fingerprint(*options.trust);
    if (!named) return named.error();
    trusted = *named;
  }
  Result<Baselines> out = Baselines::read(options.baselines, trusted);
  if (!out || options.baselines.empty()) return out;
  for (const Experiment& experiment : experiments)
    if (const Status covered = out->cover(experiment); !covered) return covered.error();
  return out;
}

int run_suite(const std::vector<Experiment>& experiments, const Baselines& baselines,
              const RunOptions& options) {
  const std::size_t wanted = experiments.size() * options.repeat;
  std::vector<Ran> all;
  int code = kExitPass;
  bool stopped = false;
  for (const Experiment& experiment : experiments) {
    std::vector<std::string> finished;
    for (std::uint32_t i = 0; i < options.repeat && !stopped; ++i) {
      if (wanted > 1)
        std::fprintf(stderr, "\n%zu of %zu: %s\n", all.size() + 1, wanted,
                     experiment.path.c_str());
      all.push_back(run_to_verdict(experiment, options));
      code = gravest(code, all.back().code);
      if (all.back().end) finished.push_back(all.back().end->run_dir);
      stopped = all.back().end && all.back().end->interrupted_by_signal;
    }
    if (stopped) break;
    if (!options.baselines.empty()) code = gravest(code, baselines.judge(finished));
  }
  if (wanted > 1) print_suite(all, wanted);
  return code;
}

}  // namespace

int run_command(const RunOptions& options) {
  const auto files = experiment_files(options.paths);
  if (!files) return report_error(files.error());
  int code = kExitPass;
  // A wrong file is told of before the first one runs, not an hour later.
  std::vector<Experiment> experiments;
  for (const std::string& file : *files) {
    Result<Experiment> experiment = experiment_of(file, options);
    if (experiment) experiments.push_back(std::move(experiment).value());
    else code = gravest(code, report_error(experiment.error()));
  }
  if (code != kExitPass) return code;
  for (const Experiment& experiment : experiments)
    if (const auto folder = folder_to_obey(options.govern, &experiment); !folder)
      return report_error(folder.error());
  const Result<Baselines> baselines = baselines_for(experiments, options);
  if (!baselines) return report_error(baselines.error());
  if (options.dry_run) {
    for (const Experiment& experiment : experiments) {
      print_schedule(experiment);
      if (const Status found = dry_run(experiment, options); !found)
        code = gravest(code, report_error(found.error()));
    }
    return code;
  }
  return run_suite(experiments, *baselines, options);
}

}  // namespace roulette::chaos
