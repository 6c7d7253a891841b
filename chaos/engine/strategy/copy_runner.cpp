// See copy_runner.h. A run reports an empty line for each phase, and then its result as JSON.
// The supervisor of a stack's copy reports its name in a line, and at last a result without a run.
#include "chaos/engine/strategy/copy_runner.h"

#include <algorithm>
#include <csignal>
#include <fstream>
#include <iostream>
#include <string>
#include <utility>

#include <poll.h>
#include <unistd.h>

#include "chaos/base/process/contained_process.h"
#include "chaos/base/process/file_digest.h"
#include "chaos/base/text/masks.h"
#include "chaos/engine/strategy/copy_folders.h"
#include "chaos/judge/run_journal.h"
#include "common/base/json_text.h"
#include "common/json/json.h"
#include "common/runtime/clock.h"
#include "common/runtime/hang_up.h"

namespace roulette::chaos::engine {
namespace {

namespace fs = std::filesystem;

constexpr char kCopiesHome[] = "copies", kCopySeries[] = "series";
// A run's output moves from that folder to the run's own, if the run gets a verdict.
constexpr char kOutputFolder[] = "output", kRunOutput[] = "output.log";
constexpr int kCopyLookMs = 50, kSupervisorLookMs = 500;
constexpr double kMeasureEveryS = 0.5;
constexpr int kSecondSignalExit = 143;  // as in runtime::TerminationSignals

volatile std::sig_atomic_t g_copies_signalled = 0;

void note_copies_signal(int /*number*/) {
  if (g_copies_signalled != 0) ::_exit(kSecondSignalExit);
  g_copies_signalled = 1;
}

void handle_copies_signals(void (*handler)(int)) {
  for (const int number : {SIGINT, SIGTERM}) std::signal(number, handler);
}

// Before its first phase, SIGTERM would end it without a result, which rules out a pass for good.
bool handles_signals(const ContainedProcess& run) {
  return run.reports().starts_with('\n');
}

bool has_begun_load(const ContainedProcess& run) {
  return run.reports().starts_with("\n\n");
}

void report_result(const RunResult& run) {
  json out{{"stopped", run.stopped}, {"logged", run.logged}, {"began_load", run.began_load}};
  out["digests"] = remembered_digests();
  out["undone"] = run.cleanup.undone;
  out["left"] = run.cleanup.left;
  if (run.end) {
    out["run_dir"] = run.end->run_dir;
  } else {
    out["kind"] = static_cast<std::uint64_t>(run.end.error().kind);
    out["error"] = run.end.error().message;
    out["mask_texts"] = masks_in(run.end.error().message);
  }
  ContainedProcess::report(json_line(out));
}

Result<RunEnd> reported_end(const json& report) {
  learn_masks(string_member(report, "mask_texts"));
  if (report.contains("error"))
    return Error{static_cast<ErrorKind>(unsigned_member(report, "kind")),
                 string_member(report, "error")};
  const std::string run_dir = string_member(report, "run_dir");
  Result<judge::Verdict> verdict = judge::judge_folder(run_dir);
  if (!verdict) return verdict.error();
  return RunEnd{std::move(verdict).value(), run_dir};
}

// A run that has died may have done anything.
RunResult reported_result(const std::string& reports) {
  const json report =
      json::parse(reports.substr(std::min(reports.find('{'), reports.size())), nullptr, false);
  if (!report.is_object())
    return {
        .end = Error{ErrorKind::Preflight, "the process of the run ended without a result"},
        .logged = true,
        .began_load = true,
        .cleanup = {.left = {{"run", "the state of a copy is unknown, because its run has died"}}}};
  learn_digests(report.value("digests", json::object()));
  return {.end = reported_end(report),
          .stopped = report.value("stopped", true),
          .logged = report.value("logged", true),
          .began_load = report.value("began_load", true),
          .cleanup = {report.value("undone", std::vector<std::string>{}),
                      report.value("left", std::map<std::string, std::string>{})}};
}

// Blocks until the work has ended.
Status work_in_view(const PrivateView& view, const std::function<Status()>& work) {
  const auto process = ContainedProcess::start(view, [&](const Status& contained) {
    const Status done = contained ? work() : contained;
    ContainedProcess::report(done ? "\n" : done.error().message);
  });
  if (!process) return process.error();
  while (!(*process)->has_ended()) {
    ::poll(nullptr, 0, kCopyLookMs);
    for (const std::string& line : (*process)->look()) std::cerr << line << "\n";
  }
  const std::string& why = (*process)->reports();
  if (why == "\n") return {};
  return Error{ErrorKind::Preflight, why.empty() ? "its process has died" : why};
}

// In a child process, until it gets SIGTERM.
void keep_stack_copy(experiment::Stack& stack) {
  handle_copies_signals(note_copies_signal);
  const auto hold = [](const std::string& name) {
    ContainedProcess::report(name + "\n");
    while (g_copies_signalled == 0) ::poll(nullptr, 0, kSupervisorLookMs);
  };
  Cleanup cleanup;
  const Status held = stack.with_copy(hold, cleanup);
  report_result({.end = held ? Error{ErrorKind::Preflight, "the copy was removed"} : held.error(),
                 .cleanup = cleanup});
}

// Empty until the copy runs.
std::string reported_name(const ContainedProcess& supervisor) {
  const std::string& reports = supervisor.reports();
  const std::size_t end = reports.find_first_of("{\n");
  return end != std::string::npos && reports[end] == '\n' ? reports.substr(0, end) : "";
}

struct CopyRun {
  PlannedRun planned;
  RunOptions options;
  double began_s = runtime::monotonic_s();
  std::unique_ptr<ContainedProcess> process = {};  // null while its copy starts
  std::optional<Error> error = {};                 // it will get no process
  std::uint32_t beside = 0;                        // the most runs at once so far
  bool is_cut_short = false, has_alarmed = false;

  [[nodiscard]] bool has_ended() const { return error || (process && process->has_ended()); }
};

}  // namespace

struct CopyRunner::Copy {
  std::uint32_t number = 0;
  // Of a stack: the process that starts and removes the copy, or that stops the first copy.
  std::unique_ptr<ContainedProcess> supervisor = {};
  std::optional<CopyRun> run = {};
  bool is_made = false, has_had_faults = false, is_retired = false;

  [[nodiscard]] bool is_free() const { return !run && !is_retired; }
  [[nodiscard]] bool is_starting() const {
    return run && !(run->process && has_begun_load(*run->process));
  }
  [[nodiscard]] bool has_result() const { return run && run->has_ended(); }
  [[nodiscard]] bool is_gone() const {
    return is_retired && !run && (!supervisor || supervisor->has_ended());
  }
};

Status check_namespaces() {
  const Status entered = work_in_view({}, [] { return Status{}; });
  if (entered) return {};
  return Error{ErrorKind::Preflight,
               "a copy of the system cannot have namespaces of its own here (" +
                   entered.error().message +
                   "). It needs Linux 5.12, and either root with CAP_SYS_ADMIN or unprivileged "
                   "user namespaces"};
}

Result<std::unique_ptr<CopyRunner>> CopyRunner::open(const CopyPlan& plan) {
  if (const Status up = plan.stack ? plan.stack->start_first_copy() : Status{}; !up)
    return up.error();
  std::unique_ptr<CopyRunner> out(new CopyRunner(plan));
  const fs::path home = plan.folder / kCopiesHome;
  // A call that was killed has left its copies.
  if (const Status removed = remove_tree(home); !removed) return removed.error();
  std::error_code error;
  fs::create_directories(plan.folder / kOutputFolder, error);
  if (!error) fs::create_directories(home, error);
  if (!error) fs::permissions(home, fs::perms::owner_all, error);  // it may hold keys
  if (error) return Error{ErrorKind::Preflight, home.string() + ": " + error.message()};
  Copy& first = out->copies_.emplace_back(Copy{out->next_number_++});
  if (const Status made = plan.stack ? Status{} : out->make(first); !made) return made.error();
  first.is_made = true;
  return out;
}

CopyRunner::CopyRunner(CopyPlan plan) : plan_(std::move(plan)) {
  g_copies_signalled = 0;
  handle_copies_signals(note_copies_signal);
  runtime::catch_hang_up();
}

CopyRunner::~CopyRunner() {
  for (Copy& copy : copies_) {
    copy.run.reset();
    copy.is_retired = true;
    if (copy.supervisor && copy.number != plan_.first_number) copy.supervisor->terminate();
  }
  while (!copies_.empty()) look();
  remove_files(plan_.folder / kCopiesHome);
  ::rmdir((plan_.folder / kOutputFolder).c_str());  // unless a run has ended with an error
  handle_copies_signals(SIG_DFL);
}

fs::path CopyRunner::home_of(std::uint32_t number) const {
  return plan_.folder / kCopiesHome / std::to_string(number);
}

fs::path CopyRunner::output_of(const Copy& copy) const {
  return plan_.folder / kOutputFolder / ("copy-" + std::to_string(copy.number) + ".log");
}

std::uint32_t CopyRunner::runs_in_progress() const {
  return static_cast<std::uint32_t>(
      std::ranges::count_if(copies_, [](const Copy& one) { return one.run.has_value(); }));
}

// A new copy of a stack takes the place of a free one, which would only use the machine.
std::uint32_t CopyRunner::take_copy(bool must_be_new) {
  const auto fits = [must_be_new](const Copy& one) {
    return one.is_free() && !(must_be_new && one.has_had_faults);
  };
  if (const auto found = std::ranges::find_if(copies_, fits); found != copies_.end())
    return found->number;
  if (const auto free = std::ranges::find_if(copies_, &Copy::is_free); free != copies_.end())
    retire(*free);
  return copies_.emplace_back(Copy{next_number_++}).number;
}

void CopyRunner::reduce() {
  if (last_began_s_ < reduced_s_) return;
  reduced_s_ = runtime::monotonic_s();
  capacity_.reduce(std::max(last_beside_, runs_in_progress()));
}

void CopyRunner::end_runs() {
  for (Copy& copy : copies_) {
    if (copy.run) copy.run->is_cut_short = true;
  }
}

bool CopyRunner::has_room() const {
  const std::uint32_t runs = runs_in_progress();
  return runs == 0 || (base_ && capacity_.allows_more_than(runs) &&
                       std::ranges::none_of(copies_, &Copy::is_starting));
}

bool CopyRunner::was_signalled() const {
  return g_copies_signalled != 0 || runtime::has_hung_up();
}

Status CopyRunner::make_original_view(std::uint32_t number) {
  std::vector<fs::path> shared = plan_.shared;
  shared.push_back(plan_.folder);
  Result<PrivateView> view = make_view(home_of(number), plan_.data, shared);
  if (!view) return view.error();
  view_ = std::move(view).value();
  if (Status renewed = renew_scratch(view_); !renewed) return renewed;
  const Status tried = work_in_view(view_, [this] {
    Status done;
    for (const fs::path& folder : plan_.data) done = done ? detach_from_original(folder) : done;
    return done;
  });
  if (tried) return {};
  return Error{ErrorKind::Preflight,
               "a copy of the system cannot have a copy-on-write view of the files (" +
                   tried.error().message + "). That needs overlayfs, and " + plan_.folder.string() +
                   " on a local file system such as ext4"};
}

// The base's changes cannot be a layer below the copy's, because layers must not lie in each other.
Status CopyRunner::make(Copy& copy) {
  if (!plan_.stack)
    return base_ ? copy_tree(home_of(*base_), home_of(copy.number))
                 : make_original_view(copy.number);
  auto supervisor = ContainedProcess::start(
      std::nullopt, [this](const Status& /*contained*/) { keep_stack_copy(*plan_.stack); });
  if (!supervisor) return supervisor.error();
  copy.supervisor = std::move(supervisor).value();
  return {};
}

void CopyRunner::start(const PlannedRun& planned, const RunOptions& options) {
  const auto copy = std::ranges::find(copies_, planned.copy, &Copy::number);
  ROULETTE_ASSERT(copy != copies_.end() && copy->is_free());
  CopyRun& run = copy->run.emplace(CopyRun{planned, options});
  run.options.series_dir = home_of(copy->number) / kCopySeries;
  run.options.on_phase = [](const std::string& /*phase*/, const targets::Victims&) {
    ContainedProcess::report("\n");
  };
  copy->has_had_faults = base_.has_value();
  if (const Status made = std::exchange(copy->is_made, true) ? Status{} : make(*copy); !made)
    run.error = made.error();
  look_at(*copy);
}

void CopyRunner::start_run(Copy& copy) {
  CopyRun& run = copy.run.value();
  std::optional<PrivateView> view;
  if (!plan_.stack) {
    view.emplace(view_).home = home_of(copy.number);
    if (const Status renewed = renew_scratch(*view); !renewed) run.error = renewed.error();
  }
  if (run.error) return;
  auto process = ContainedProcess::start(view, [&](const Status& contained) {
    if (copy.supervisor) plan_.stack->use_copy(reported_name(*copy.supervisor));
    report_result(contained ? run_once(run.planned.experiment, run.options)
                            : RunResult{contained.error()});
  });
  if (process)
    run.process = std::move(process).value();
  else
    run.error = process.error();
}

void CopyRunner::look_at(Copy& copy) {
  if (copy.supervisor && !copy.supervisor->has_ended()) {
    take_output(copy, copy.supervisor->look());
    if (copy.supervisor->has_ended()) {
      const RunResult end = reported_result(copy.supervisor->reports());
      note_cleanup(end.cleanup);
      if (copy.run && !copy.run->process) copy.run->error = end.end.error();
      copy.is_retired = true;
    }
  }
  if (!copy.run || copy.run->has_ended()) return;
  CopyRun& run = *copy.run;
  run.beside = std::max(run.beside, runs_in_progress());
  const bool must_end = run.is_cut_short || was_signalled();
  const bool is_up = !copy.supervisor || !reported_name(*copy.supervisor).empty();
  if (run.process) {
    if (must_end && handles_signals(*run.process)) run.process->terminate();
    take_output(copy, run.process->look());
  } else if (was_signalled() || (must_end && is_up)) {  // a stack first finishes its start
    run.error = Error{ErrorKind::Preflight, "interrupted before its copy had started"};
  } else if (is_up) {
    start_run(copy);
  }
}

void CopyRunner::look() {
  ::poll(nullptr, 0, kCopyLookMs);
  for (Copy& copy : copies_) look_at(copy);
  copies_.remove_if([](const Copy& one) { return one.is_gone(); });
  if (runtime::monotonic_s() < measured_s_ + kMeasureEveryS) return;
  measured_s_ = runtime::monotonic_s();
  capacity_.note(machine_use(), runs_in_progress(),
                 std::ranges::any_of(copies_, &Copy::is_starting));
}

// After its first alarm, every line on a run's progress begins like one.
void CopyRunner::take_output(Copy& copy, const std::vector<std::string>& lines) {
  if (lines.empty()) return;
  std::ofstream file = copy.run ? std::ofstream(output_of(copy), std::ios::app) : std::ofstream();
  for (const std::string& line : lines) {
    file << line << "\n";
    const bool is_alarm =
        line.starts_with("ALARM ") && copy.run && !std::exchange(copy.run->has_alarmed, true);
    if (is_alarm || (line.starts_with("warning: ") && warnings_.insert(line).second))
      std::cerr << "copy " + std::to_string(copy.number) + ": " + line + "\n";
  }
}

std::optional<RunResult> CopyRunner::wait() {
  const bool had_room = has_room();
  while (std::ranges::none_of(copies_, &Copy::has_result)) {
    if (!had_room && has_room()) return std::nullopt;
    look();
  }
  return end_run(*std::ranges::find_if(copies_, &Copy::has_result));
}

RunResult CopyRunner::end_run(Copy& copy) {
  const CopyRun run = std::exchange(copy.run, std::nullopt).value();
  RunResult out = run.error ? RunResult{*run.error} : reported_result(run.process->reports());
  out.stopped = (out.stopped && !run.is_cut_short) || was_signalled();
  out.took_s = runtime::monotonic_s() - run.began_s;
  out.copy = copy.number;
  if (!plan_.stack) out.cleanup = {};  // all that it has left ends with its copy
  last_began_s_ = run.began_s;
  last_beside_ = run.beside;
  std::error_code stays;
  if (out.end) fs::rename(output_of(copy), fs::path(out.end->run_dir) / kRunOutput, stays);
  if (!base_ && run.process && has_begun_load(*run.process)) base_ = copy.number;
  const bool has_passed = out.end && out.end->verdict.verdict == judge::VerdictKind::Pass;
  if (!plan_.stack || !has_passed) retire(copy);
  return out;
}

// The first copy of a stack is only stopped, because the others need its images.
void CopyRunner::retire(Copy& copy) {
  copy.is_retired = true;
  const bool is_base = !plan_.stack && base_ == copy.number;
  // An overlay makes it unreadable. What cannot be removed is reported with the rest of the folder.
  static_cast<void>(remove_tree(home_of(copy.number) / kViewScratch));
  if (!is_base) remove_files(home_of(copy.number));
  if (copy.supervisor) return copy.supervisor->terminate();
  if (!plan_.stack || copy.number != plan_.first_number) return;
  auto stopping = ContainedProcess::start(std::nullopt, [this](const Status& /*contained*/) {
    const Status stopped = plan_.stack->stop_first_copy();
    if (!stopped) std::cerr << "warning: " << stopped.error().message << std::endl;
    report_result({Error{ErrorKind::Preflight, "the copy was stopped"}});
  });
  if (stopping) copy.supervisor = std::move(stopping).value();
}

void CopyRunner::remove_files(const fs::path& folder) const {
  const Status removed = plan_.keep ? Status{} : remove_tree(folder);
  if (removed && !plan_.keep) return;
  const std::string home = plan_.folder / kCopiesHome;
  note_cleanup({.left = {{"copies", "the files of the copies in " + home +
                                        (removed ? "" : " (" + removed.error().message + ")")}}});
}

}  // namespace roulette::chaos::engine
