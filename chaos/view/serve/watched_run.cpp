// Reading a run's folder: see watched_run.h. Its JSON is run_json.cpp's.
#include "chaos/view/serve/watched_run.h"

#include <algorithm>
#include <array>
#include <ctime>

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>

#include "chaos/base/files/record_file.h"
#include "chaos/base/text/shallow_json.h"
#include "chaos/record/line_check.h"
#include "chaos/record/run_files.h"
#include "chaos/view/serve/limits.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::view::serve {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kMaxPlanBytes = 1 << 20;

bool there(const fs::path& path) {
  std::error_code unused;
  return fs::exists(fs::symlink_status(path, unused));
}

// Asked for without waiting and given back at once. The tool takes it before it writes its log, so
// that a run that begins never finds it taken by us.
bool somebody_holds(const fs::path& lock) {
  const runtime::Descriptor fd(::open(lock.c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW));
  return fd && ::flock(fd.get(), LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
}

bool has_just_begun(const fs::path& work) {
  struct stat seen {};
  return ::stat(work.c_str(), &seen) == 0 && std::time(nullptr) - seen.st_mtime < kBeforeLogS;
}

}  // namespace

const char* run_state_name(RunState state) {
  constexpr std::array kNames{"live", "finished", "broken"};
  return kNames.at(static_cast<std::size_t>(state));
}

RunState state_of(const fs::path& run_dir) {
  const auto has = [&](const char* name) { return there(run_dir / name); };
  if (has("verdict.json")) return RunState::Finished;
  // Without the tool's log it has just begun, died at once, or its work/ was removed by hand.
  const bool begins = !has("work/tool-0.events.ndjson") && !has("events.ndjson") &&
                      has_just_begun(run_dir / "work");
  if (begins || somebody_holds(run_dir / "work" / "lock")) return RunState::Live;
  // The tool writes the verdict and lets go of the folder: both may have come since the first look.
  return has("verdict.json") ? RunState::Finished : RunState::Broken;
}

WatchedRun::WatchedRun(fs::path run_dir)
    : dir_(std::move(run_dir)), state_(state_of(dir_)), picture_(there(dir_ / "experiment.yaml")) {
  merged_ = state_ == RunState::Finished && there(files::stored_path(dir_ / "events.ndjson"));
  if (merged_) add_source(dir_ / "events.ndjson", false);
  find_sources();
  // Behind the tool's, whose first record is where the run's time begins.
  add_source(dir_ / record::kHistoryRecord.path, true);
  add_source(dir_ / record::kAlarmLog, false);
}

void WatchedRun::add_source(const fs::path& path, bool of_clients) {
  const auto same = [&](const Source& source) { return source.file.path() == path; };
  if (std::any_of(sources_.begin(), sources_.end(), same)) return;
  sources_.push_back({record::GrowingFile(path), of_clients, 0, false});
}

// A log that is new belongs to a process whose start changed the picture.
void WatchedRun::find_sources() {
  if (merged_ || searched_at_ == picture_.version()) return;
  searched_at_ = picture_.version();
  add_source(dir_ / "work" / "tool-0.events.ndjson", false);
  for (const fs::path& log : live_source().logs) {
    if (there(dir_ / log)) add_source(dir_ / log, false);
  }
}

void WatchedRun::read_plan() {
  if (picture_.plan() || !outline_.groups.empty()) return;
  if (const auto text = runtime::read_whole_file(dir_ / "experiment.yaml", kMaxPlanBytes)) {
    auto plan =
        experiment::parse_experiment(std::string(text->begin(), text->end()), "experiment.yaml");
    if (plan) picture_.take_plan(std::move(plan).value());
  }
  const std::optional<experiment::Experiment>& plan = picture_.plan();
  outline_ = plan ? experiment::outline_of(*plan) : live_source().outline_of_folder(dir_);
}

bool WatchedRun::sees_broadcasts() const {
  return std::ranges::count(outline_.steps, "sent") > 0;
}

// Where broadcasts are seen, the verdict measures the time until them, and the page does not.
void WatchedRun::read_stated_latency() {
  if (state_ != RunState::Finished || sees_broadcasts() || !stated_latency_.is_null()) return;
  stated_latency_ = ordered_json::object();
  const auto text = runtime::read_whole_file(dir_ / "verdict.json", kMaxRecordFileBytes);
  if (!text) return;
  const auto verdict = parse_shallow<ordered_json>(std::string(text->begin(), text->end()));
  const ordered_json::json_pointer latency("/latency_ms/withdrawal");
  if (verdict.contains(latency)) stated_latency_ = verdict.at(latency);
}

// Whoever is furthest behind, so that what happened at one time is taken at about one time.
WatchedRun::Source* WatchedRun::next_source() {
  Source* next = nullptr;
  for (Source& source : sources_)
    if (!source.at_end && (next == nullptr || source.reached_us < next->reached_us)) next = &source;
  return next;
}

bool WatchedRun::read_some(Source& source) {
  const auto got = source.file.read_more(kReadPieceBytes, [&](std::string_view line) {
    if (source.of_clients)
      picture_.take_client_record(line);
    else
      picture_.take_event(line);
    source.reached_us = picture_.taken_us();
  });
  if (!got) defect_ = got.error().message;
  source.at_end = !got || *got < kReadPieceBytes;
  return got && *got > 0;
}

bool WatchedRun::look() {
  find_sources();
  read_plan();
  for (Source& source : sources_) source.at_end = false;
  std::size_t read = 0;
  while (Source* source = next_source()) {
    if (read >= kMaxBytesPerLook) {
      caught_up_ = false;
      return true;
    }
    if (read_some(*source)) read += kReadPieceBytes;
  }
  caught_up_ = true;
  read_stated_latency();
  // Who still writes still runs. What was written until its end is read behind it.
  if (state_ != RunState::Live || read > 0) return false;
  state_ = state_of(dir_);
  return state_ != RunState::Live && look();
}

ViewerState WatchedRun::everything_seen() const {
  return {picture_.version(), picture_.series().width_us()};
}

}  // namespace roulette::chaos::view::serve
