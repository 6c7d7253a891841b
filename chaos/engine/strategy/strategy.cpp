// The loop of every series of runs: see strategy.h.
#include "chaos/engine/strategy/strategy.h"

#include <iostream>
#include <utility>
#include <vector>

#include "common/base/bytes.h"
#include "common/runtime/clock.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::engine {

namespace fs = std::filesystem;

namespace {

using RunFunction = std::function<RunResult(const experiment::Experiment&, const RunOptions&)>;

class OwnProcessRunner final : public Runner {
 public:
  explicit OwnProcessRunner(const RunFunction& run) : run_(run) {}
  [[nodiscard]] bool has_room() const override { return !result_; }
  void start(const PlannedRun& planned, const RunOptions& options) override {
    result_ = run_(planned.experiment, options);
  }
  std::optional<RunResult> wait() override { return std::exchange(result_, std::nullopt); }

 private:
  const RunFunction& run_;
  std::optional<RunResult> result_;
};

struct SeriesProgress {
  std::vector<Status> runs;  // a retry takes the place of the run that it replaces
  std::size_t in_progress = 0;
  Status planning;
  bool stopped = false;
};

bool start_next_run(Strategy& strategy, RunOptions settings, Runner& runner,
                    SeriesProgress& series) {
  series.stopped = series.stopped || runner.was_signalled();
  if (series.stopped || !series.planning || !runner.has_room()) return false;
  const Result<std::optional<PlannedRun>> next = strategy.next();
  if (!next) series.planning = next.error();
  if (!next) return false;
  const std::optional<PlannedRun>& planned = *next;
  if (!planned) return false;
  if (!planned->heading.empty()) std::cerr << "\n== " << planned->heading << std::endl;
  if (planned->retry && !series.runs.empty()) series.runs.pop_back();
  settings.script = planned->script;
  settings.approved_s = planned->approved_s;
  runner.start(*planned, settings);
  ++series.in_progress;
  return true;
}

void record_run(Strategy& strategy, const RunResult& result, SeriesProgress& series) {
  --series.in_progress;
  note_cleanup(result.cleanup);
  if (!result.end) static_cast<void>(report_error(result.end.error()));
  const Status recorded = strategy.record(result);
  if (!recorded) static_cast<void>(report_error(recorded.error()));
  series.runs.push_back(result.end ? recorded : result.end.error());
  series.stopped = series.stopped || result.stopped;
}

}  // namespace

int run_series(Strategy& strategy, const RunOptions& options, Runner& runner) {
  SeriesProgress series;
  note_cleanup({});  // also a series without a run ends with that line
  while (start_next_run(strategy, options, runner, series) || series.in_progress > 0) {
    if (const std::optional<RunResult> result = runner.wait())
      record_run(strategy, *result, series);
  }
  if (!series.planning) return report_error(series.planning.error());
  const Result<int> code = strategy.conclude();
  if (!code) return report_error(code.error());
  if (*code != kExitPass) return *code;
  const char* incomplete = series.stopped        ? "the series was stopped before it finished"
                           : series.runs.empty() ? "nothing was run"
                                                 : nullptr;
  for (const Status& one : series.runs)
    if (!one && !series.stopped && !strategy.judges_errors())
      incomplete = "a run ended with an error, shown above";
  if (incomplete == nullptr) return kExitPass;
  std::cerr << "inconclusive: " << incomplete << std::endl;
  return kExitInconclusive;
}

int run_series(Strategy& strategy, const RunOptions& options, const RunFunction& run) {
  OwnProcessRunner runner(run);
  return run_series(strategy, options, runner);
}

Result<fs::path> make_series_folder(const std::string& runs_dir, const std::string& out_dir,
                                    const std::string& label) {
  const fs::path folder =
      fs::absolute(out_dir.empty() ? fs::path(runs_dir) / (runtime::utc_stamp() + "-" + label)
                                   : fs::path(out_dir));
  if (const Status made = runtime::create_folder_durably(folder); !made)
    return Error{ErrorKind::Preflight, made.error().message};
  return folder;
}

Status write_files(const fs::path& folder, const std::map<std::string, std::string>& text_by_name) {
  for (const auto& [name, text] : text_by_name)
    if (Status written = runtime::write_file_durably(folder / name, as_bytes(text), 0644); !written)
      return written;
  return {};
}

}  // namespace roulette::chaos::engine
