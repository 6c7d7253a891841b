// See work.h.
#include "chaos/view/serve/work.h"

#include <algorithm>
#include <array>
#include <climits>

#include "common/runtime/durable_file.h"

namespace roulette::chaos::view::serve {
namespace {

namespace fs = std::filesystem;
using Json = ordered_json;

constexpr std::size_t kMaxShortPrograms = 4;
constexpr Duration kFolderLook = milliseconds(250);
constexpr char kKeyEnding[] = ".pem";
constexpr std::array kJobStates{"waiting", "running", "stopping", "ended", "withdrawn"};

fs::path id_file_beside(fs::path output) {
  return output.replace_extension(".id");
}

}  // namespace

Work::Work(runtime::EventLoop& loop, fs::path tool, fs::path runs_dir)
    : loop_(loop),
      tool_(std::move(tool)),
      runs_dir_(std::move(runs_dir)),
      folder_(runs_dir_ / "serve"),
      folder_timer_(loop, [this] { note_folder(); }) {}

Status Work::open() {
  std::error_code unused;
  // A server that was killed left its runs' keys; their runs died with it.
  for (fs::directory_iterator at(folder_, unused), end; !unused && at != end; at.increment(unused))
    if (std::error_code gone; at->path().extension() == kKeyEnding) fs::remove(at->path(), gone);
  if (fs::is_directory(folder_, unused)) return {};
  return runtime::create_folder_durably(folder_);
}

// ---- runs ----

std::vector<std::string> Work::run_arguments(const RunOrder& order) const {
  std::vector<std::string> argv{tool_.string(), "run", "--runs", runs_dir_.string()};
  if (order.seed) argv.insert(argv.end(), {"--seed", std::to_string(*order.seed)});
  if (order.duration_s) argv.insert(argv.end(), {"--duration", std::to_string(*order.duration_s)});
  if (order.order != 0)
    argv.insert(argv.end(), {"--govern", rules_.string(), "--key", key_of(order).string()});
  argv.insert(argv.end(), {"--", order.file.string()});
  return argv;
}

fs::path Work::key_of(const RunOrder& order) const {
  return folder_ / ("order-" + std::to_string(order.order) + kKeyEnding);
}

void Work::forget_key(const RunOrder& order) const {
  std::error_code unused;
  if (order.order != 0) fs::remove(key_of(order), unused);
}

fs::path Work::output_of(const Job& job) const {
  return folder_ / ("run-" + std::to_string(job.number) + ".log");
}

Work::Job* Work::job(std::uint64_t number) {
  const auto found = std::find_if(jobs_.begin(), jobs_.end(),
                                  [&](const Job& one) { return one.number == number; });
  return found == jobs_.end() ? nullptr : &*found;
}

Result<std::uint64_t> Work::queue(RunOrder order) {
  const auto waiting = std::count_if(jobs_.begin(), jobs_.end(),
                                     [](const Job& one) { return one.state == JobState::Waiting; });
  if (static_cast<std::size_t>(waiting) >= kMaxJobsWaiting)
    return Error{ErrorKind::Refused,
                 std::to_string(waiting) + " runs are queued: remove one first"};
  const std::uint64_t number = next_++;
  jobs_.push_back({number, std::move(order), JobState::Waiting, "", std::nullopt, ""});
  if (jobs_.size() > kMaxJobsRemembered) jobs_.pop_front();
  begin_next();
  return number;
}

Result<std::uint64_t> Work::queue_ordered(RunOrder order, const fs::path& rules,
                                          const std::string& pem) {
  rules_ = rules;
  if (const Status kept = runtime::write_file_durably(key_of(order), as_bytes(pem), 0600); !kept)
    return kept.error();
  const RunOrder copy = order;
  Result<std::uint64_t> number = queue(std::move(order));
  if (!number) forget_key(copy);
  return number;
}

std::uint64_t Work::job_of(const std::string& run_id) const {
  const auto found = std::find_if(jobs_.begin(), jobs_.end(), [&](const Job& one) {
    return !run_id.empty() && one.run_id == run_id;
  });
  return found == jobs_.end() ? 0 : found->number;
}

std::uint64_t Work::order_of(std::uint64_t number) {
  const Job* one = job(number);
  const bool stoppable =
      one != nullptr && (one->state == JobState::Waiting || one->state == JobState::Running);
  return stoppable ? one->order.order : 0;
}

void Work::begin_next() {
  if (run_ || finished_) return;
  const auto next = std::find_if(jobs_.begin(), jobs_.end(),
                                 [](const Job& one) { return one.state == JobState::Waiting; });
  if (next == jobs_.end()) return;
  const std::uint64_t number = next->number;
  const fs::path id_file = id_file_beside(output_of(*next));
  std::error_code unused;
  fs::remove(id_file, unused);  // of an earlier server
  std::vector<std::string> argv = run_arguments(next->order);
  argv.insert(argv.begin() + 2, {"--id-file", id_file.string()});
  auto started = Program::start(loop_, spawner_, argv, output_of(*next),
                                [this, number](int code) { ended(number, code); });
  if (!started) {
    next->state = JobState::Ended;
    next->code = exit_code(started.error().kind);
    next->said = started.error().message;
    forget_key(next->order);
    return begin_next();
  }
  next->state = JobState::Running;
  run_ = std::move(started).value();
  running_ = number;
  folder_timer_.arm(loop_.now() + kFolderLook);
}

// The run creates its id file, complete, once it has a folder.
void Work::note_folder() {
  Job* one = job(running_);
  if (!run_ || one == nullptr || !one->run_id.empty()) return;
  const Result<Bytes> id = runtime::read_whole_file(id_file_beside(output_of(*one)), NAME_MAX);
  if (!id) return folder_timer_.arm(loop_.now() + kFolderLook);
  one->run_id.assign(id->begin(), id->end());
}

void Work::ended(std::uint64_t number, int code) {
  note_folder();
  run_.reset();
  if (Job* one = job(number); one != nullptr) {
    one->state = JobState::Ended;
    one->code = code;
    one->said = last_words(output_of(*one), kMaxJobWords);
    forget_key(one->order);
  }
  if (finished_) return finished_();
  begin_next();
}

bool Work::stop(std::uint64_t number) {
  Job* one = job(number);
  if (one == nullptr) return false;
  if (one->state == JobState::Waiting) {
    one->state = JobState::Withdrawn;
    forget_key(one->order);
  } else if (one->state == JobState::Running) {
    one->state = JobState::Stopping;
    run_->interrupt();
  } else {
    return false;
  }
  return true;
}

void Work::finish(std::function<void()> finished) {
  short_.clear();
  if (!run_) return loop_.post(std::move(finished));
  finished_ = std::move(finished);
  (void)stop(running_);  // unless already signalled: a second SIGINT ends it at once
}

Json Work::as_json() const {
  Json rows = Json::array();
  for (auto one = jobs_.rbegin(); one != jobs_.rend(); ++one)
    rows.push_back(
        {{"number", one->number},
         {"title", one->order.title},
         {"file", one->order.file.filename().string()},
         {"seed", one->order.seed ? Json(*one->order.seed) : Json(nullptr)},
         {"duration_s", one->order.duration_s ? Json(*one->order.duration_s) : Json(nullptr)},
         {"state", kJobStates.at(static_cast<std::size_t>(one->state))},
         {"order", one->order.order != 0 ? Json(one->order.order) : Json(nullptr)},
         {"run", one->run_id.empty() ? Json(nullptr) : Json(one->run_id)},
         {"code", one->code ? Json(*one->code) : Json(nullptr)},
         {"said", one->said}});
  return {{"jobs", std::move(rows)}};
}

// ---- previews, bundles, reports ----

// NOLINTNEXTLINE(performance-unnecessary-value-param): a few words, once
Status Work::start_short(std::vector<std::string> argv, Duration limit, Said said,
                         std::size_t most_output) {
  if (short_.size() >= kMaxShortPrograms)
    return Error{ErrorKind::Refused,
                 "too many previews or reports are in progress: try again shortly"};
  const std::uint64_t number = next_short_++;
  const fs::path output = folder_ / ("short-" + std::to_string(number) + ".log");
  auto started =
      Program::start(loop_, spawner_, argv, output,
                     [this, number, output, most_output, said = std::move(said)](int code) {
                       const std::string words = last_words(output, most_output);
                       std::error_code unused;
                       fs::remove(output, unused);
                       short_.erase(number);
                       said(code, words);
                     });
  if (!started) return started.error();
  (*started)->end_within(limit);
  short_[number] = std::move(started).value();
  return {};
}

Status Work::preview(const RunOrder& order, Said said) {
  std::vector<std::string> argv = run_arguments(order);
  argv.insert(argv.begin() + 2, "--dry-run");
  return start_short(std::move(argv), kPreviewLimit, std::move(said));
}

Status Work::explain(const fs::path& run_dir, Said said) {
  return start_short({tool_.string(), "explain", "--json", "--", run_dir.string()}, kMakeLimit,
                     std::move(said), kMaxRecordFileBytes);
}

fs::path Work::made_file(Made what, const std::string& run_id) const {
  return folder_ / (run_id + (what == Made::Bundle ? ".tar" : ".html"));
}

Status Work::make(Made what, const fs::path& run_dir, Said said) {
  const fs::path out = made_file(what, run_dir.filename().string());
  return start_short({tool_.string(), what == Made::Bundle ? "bundle" : "report", "--out",
                      out.string(), "--", run_dir.string()},
                     kMakeLimit, std::move(said));
}

}  // namespace roulette::chaos::view::serve
