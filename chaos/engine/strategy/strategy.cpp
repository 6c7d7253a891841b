// The loop of every series of runs: see strategy.h.
#include "chaos/engine/strategy/strategy.h"

#include <iostream>
#include <vector>

#include "common/base/bytes.h"
#include "common/runtime/clock.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::engine {

namespace fs = std::filesystem;

int run_series(
    Strategy& strategy, const RunOptions& options,
    const std::function<RunResult(const experiment::Experiment&, const RunOptions&)>& run) {
  std::vector<Status> runs;  // a retry takes the place of the run that it replaces
  bool stopped = false;
  while (!stopped) {
    const Result<std::optional<PlannedRun>> next = strategy.next();
    if (!next) return report_error(next.error());
    const std::optional<PlannedRun>& planned = *next;
    if (!planned) break;
    if (!planned->heading.empty()) std::cerr << "\n== " << planned->heading << std::endl;
    RunOptions settings = options;
    settings.script = planned->script;
    const RunResult result = run(planned->experiment, settings);
    if (!result.end) static_cast<void>(report_error(result.end.error()));
    const Status recorded = strategy.record(result);
    if (!recorded) static_cast<void>(report_error(recorded.error()));
    if (planned->retry && !runs.empty()) runs.pop_back();
    runs.push_back(result.end ? recorded : result.end.error());
    stopped = result.stopped;
  }
  const Result<int> code = strategy.conclude();
  if (!code) return report_error(code.error());
  if (*code != kExitPass) return *code;
  const char* incomplete = stopped        ? "the series was stopped before it finished"
                           : runs.empty() ? "nothing was run"
                                          : nullptr;
  for (const Status& one : runs)
    if (!one && !stopped) incomplete = "a run ended with an error, shown above";
  if (incomplete == nullptr) return kExitPass;
  std::cerr << "inconclusive: " << incomplete << std::endl;
  return kExitInconclusive;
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
