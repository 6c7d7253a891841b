// See copy_runner.h. A run reports an empty line for each phase, and then its result as JSON.
#include "chaos/engine/strategy/copy_runner.h"

#include <algorithm>
#include <csignal>
#include <iostream>
#include <string>
#include <utility>

#include <poll.h>
#include <unistd.h>

#include "chaos/base/text/masks.h"
#include "chaos/judge/run_journal.h"
#include "common/base/json_text.h"
#include "common/json/json.h"
#include "common/runtime/clock.h"
#include "common/runtime/hang_up.h"

namespace roulette::chaos::engine {
namespace {

constexpr int kCopyLookMs = 20;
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
  const json report = json::parse(reports, nullptr, false);
  if (!report.is_object())
    return {
        .end = Error{ErrorKind::Preflight, "the process of the run ended without a result"},
        .logged = true,
        .began_load = true,
        .cleanup = {.left = {{"run", "the state of a copy is unknown, because its run has died"}}}};
  return {.end = reported_end(report),
          .stopped = report.value("stopped", true),
          .logged = report.value("logged", true),
          .began_load = report.value("began_load", true),
          .cleanup = {report.value("undone", std::vector<std::string>{}),
                      report.value("left", std::map<std::string, std::string>{})}};
}

}  // namespace

Status check_namespaces() {
  const auto process = ContainedProcess::start(PrivateView{}, [](const Status& contained) {
    ContainedProcess::report(contained ? "\n" : contained.error().message);
  });
  if (!process) return process.error();
  while (!(*process)->has_ended()) {
    ::poll(nullptr, 0, kCopyLookMs);
    for (const std::string& line : (*process)->look()) std::cerr << line << "\n";
  }
  const std::string& why = (*process)->reports();
  if (why == "\n") return {};
  return Error{ErrorKind::Preflight,
               "a copy of the system cannot have namespaces of its own here (" +
                   (why.empty() ? "its process has died" : why) +
                   "). It needs Linux 5.12, and either root with CAP_SYS_ADMIN or unprivileged "
                   "user namespaces; or leave out --copies"};
}

Result<std::unique_ptr<CopyRunner>> CopyRunner::open(const CopyPlan& plan) {
  Result<std::vector<SystemCopy>> copies = make_copies(plan);
  if (!copies) return copies.error();
  return std::unique_ptr<CopyRunner>(new CopyRunner(std::move(copies).value(), plan.stack));
}

CopyRunner::CopyRunner(std::vector<SystemCopy> copies, std::shared_ptr<experiment::Stack> stack)
    : copies_(std::move(copies)), stack_(std::move(stack)) {
  g_copies_signalled = 0;
  handle_copies_signals(note_copies_signal);
  runtime::catch_hang_up();
}

CopyRunner::~CopyRunner() {
  handle_copies_signals(SIG_DFL);
}

bool CopyRunner::has_room() const {
  return busy_.size() < copies_.size() && std::ranges::all_of(busy_, [](const Busy& one) {
           return one.process && has_begun_load(**one.process);
         });
}

bool CopyRunner::was_signalled() const {
  return g_copies_signalled != 0 || runtime::has_hung_up();
}

void CopyRunner::start(const PlannedRun& planned, const RunOptions& options) {
  ROULETTE_ASSERT(std::ranges::count(busy_, planned.copy, &Busy::copy) == 0);
  const SystemCopy& copy = copies_.at(planned.copy - 1);
  RunOptions own = options;
  own.series_dir = copy.series;
  own.on_phase = [](const std::string& /*phase*/, const targets::Victims&) {
    ContainedProcess::report("\n");
  };
  const std::optional<PrivateView> view = stack_ ? std::nullopt : std::optional(copy.view);
  auto process = ContainedProcess::start(view, [&](const Status& contained) {
    if (stack_) stack_->use_copy(planned.copy);
    report_result(contained ? run_once(planned.experiment, own) : RunResult{contained.error()});
  });
  busy_.push_back({planned.copy, std::move(process), runtime::monotonic_s()});
}

std::optional<RunResult> CopyRunner::wait() {
  const auto has_ended = [](const Busy& one) {
    return !one.process || (*one.process)->has_ended();
  };
  const bool had_room = has_room();
  while (std::ranges::none_of(busy_, has_ended)) {
    if (!had_room && has_room()) return std::nullopt;
    ::poll(nullptr, 0, kCopyLookMs);
    for (const Busy& one : busy_) {
      if (was_signalled() && handles_signals(**one.process)) (*one.process)->terminate();
      for (const std::string& line : (*one.process)->look())
        std::cerr << "copy " + std::to_string(one.copy) + ": " + line + "\n";
    }
  }
  const auto ended = std::ranges::find_if(busy_, has_ended);
  RunResult out = ended->process ? reported_result((*ended->process)->reports())
                                 : RunResult{ended->process.error()};
  out.stopped = out.stopped || was_signalled();
  out.took_s = runtime::monotonic_s() - ended->began_s;
  out.copy = ended->copy;
  busy_.erase(ended);
  return out;
}

}  // namespace roulette::chaos::engine
