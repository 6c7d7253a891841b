// See baseline.h.
#include "chaos/strategy/baseline.h"

#include <algorithm>
#include <filesystem>
#include <iostream>
#include <optional>

#include "chaos/experiment/desktop_files.h"
#include "chaos/judge/verdict_summary.h"
#include "chaos/programme/regression.h"
#include "chaos/text/exit_code.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos {
namespace {

namespace fs = std::filesystem;
using programme::EvidenceRun;

constexpr std::size_t kMostBaselines = 64;
constexpr char kJournal[] = "journal.json";  // every finished run has one
constexpr char kRegressionFile[] = "baseline.json";

Result<EvidenceRun> read_one(const std::string& path, const std::string& trusted) {
  Result<EvidenceRun> run = fs::is_directory(path) ? programme::read_run_folder(path)
                                                   : programme::read_bundle(path, trusted);
  if (!run) return run;
  if (run->verdict.verdict == check::VerdictKind::Pass) return run;
  const std::vector<std::string> both = check::other_result_lines(run->verdict);
  return Error{ErrorKind::Preflight, path + ": no baseline: its own verdict is " +
                                         check::verdict_name(run->verdict.verdict) +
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
    if (is_desktop_file(i->path().filename().string())) continue;
    std::error_code none;
    if (i->path().extension() == ".tar" || fs::exists(i->path() / kJournal, none))
      out.push_back(i->path().string());
  }
  std::sort(out.begin(), out.end());
  return out;
}

}  // namespace

Result<Baselines> Baselines::read(const std::vector<std::string>& paths,
                                  const std::string& trusted) {
  Baselines out;
  for (const std::string& path : paths) {
    const auto found = inside(path);
    const std::vector<std::string> sources = found.value_or(std::vector{path});
    if (sources.size() + out.runs_.size() > kMostBaselines)
      return Error{ErrorKind::Usage, path + ": more than " + std::to_string(kMostBaselines) +
                                         " baselines: name the latest ones"};
    const std::size_t before = out.runs_.size();
    for (const std::string& source : sources) {
      Result<EvidenceRun> run = read_one(source, trusted);
      if (run) {
        out.runs_.push_back(std::move(run).value());
        continue;
      }
      // Named by itself it was meant; in a folder it is one of many.
      if (!found) return refused(run.error());
      std::cerr << "baseline skipped: " << run.error().message << std::endl;
    }
    if (out.runs_.size() == before)
      return Error{ErrorKind::Preflight,
                   "--baseline " + path + ": contains no authentic bundle or run that passed"};
  }
  return out;
}

Status Baselines::cover(const Experiment& experiment) const {
  const programme::TestPlan plan = programme::plan_of(experiment);
  std::string differs;
  for (const EvidenceRun& run : runs_) {
    const std::string difference = programme::difference(run.plan, plan);
    if (difference.empty()) return {};
    differs += "\n  " + run.source + ": another test by " + difference;
  }
  return Error{ErrorKind::Preflight,
               experiment.path +
                   ": no baseline is a run of the same test: name one with --baseline, or run this "
                   "file separately" +
                   differs};
}

int Baselines::judge(const std::vector<std::string>& run_dirs) const {
  std::vector<EvidenceRun> now, before;
  for (const std::string& run_dir : run_dirs) {
    Result<EvidenceRun> run = programme::read_run_folder(run_dir);
    if (!run) return report_error(run.error());
    now.push_back(std::move(run).value());
  }
  for (const EvidenceRun& run : runs_)
    if (!now.empty() && run.plan == now.front().plan) before.push_back(run);
  const programme::Regression found = programme::against_baseline(before, now);
  std::cerr << "\n"
            << programme::regression_table(found)
            << "baseline: " << programme::holding_name(found.holding()) << std::endl;
  if (!run_dirs.empty()) {
    const std::string text = programme::regression_json(found);
    const Status written = runtime::write_file_durably(fs::path(run_dirs.back()) / kRegressionFile,
                                                       as_bytes(text), 0644);
    if (!written) return report_error(written.error());
  }
  switch (found.holding()) {
    case programme::Holding::Holds:
      return kExitPass;
    case programme::Holding::Worse:
      return kExitFail;
    case programme::Holding::Open:
      break;
  }
  return kExitInconclusive;
}

}  // namespace roulette::chaos
