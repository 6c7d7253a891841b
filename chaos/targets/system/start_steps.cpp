// See start_steps.h.
#include "chaos/targets/system/start_steps.h"

#include <csignal>
#include <filesystem>

#include "chaos/base/http/filled_request.h"
#include "chaos/base/process/child_exit.h"
#include "chaos/base/process/program_answer.h"
#include "chaos/base/process/spawner.h"
#include "chaos/base/text/quoted_output.h"

namespace roulette::chaos::targets {
namespace {

constexpr Duration kStartStepPause = milliseconds(100);  // after a failed attempt

bool is_created(const experiment::StartStep& step) {
  std::error_code unreadable;  // see check_creates()
  return !step.creates.empty() && std::filesystem::exists(with_home(step.creates), unreadable);
}

}  // namespace

Status check_creates(const experiment::StartStep& step) {
  std::error_code error;
  if (step.creates.empty() || std::filesystem::exists(with_home(step.creates), error) || !error)
    return {};
  return Error{ErrorKind::Preflight, "cannot see whether " + quoted_command({step.creates}) +
                                         " exists (" + error.message() +
                                         "): name a path under `creates` that this user can see"};
}

void StartSteps::begin(const std::vector<experiment::StartStep>& steps) {
  kill_command();
  left_.assign(steps.begin(), steps.end());
  failure_.clear();
  next_attempt_ = {};
}

bool StartSteps::advance(Instant now) {
  if (pid_ >= 0) collect(now);
  if (pid_ >= 0) return false;
  // After a failure the path may exist although the step has not done its work.
  while (!left_.empty() && failure_.empty() && is_created(left_.front())) left_.pop_front();
  if (!left_.empty() && now >= next_attempt_) launch(now);
  return left_.empty();
}

std::string StartSteps::why_not_done() const {
  if (left_.empty() || !failure_.empty()) return failure_;
  return "its step " + quoted_command(left_.front().command) + " has not ended";
}

void StartSteps::launch(Instant now) {
  std::error_code no_log_yet;
  log_from_ = std::filesystem::file_size(log_, no_log_yet);
  if (no_log_yet) log_from_ = 0;
  const Result<Spawned> child = spawn({.argv = left_.front().command,
                                       .environment = own_environment(),
                                       .output_path = log_,
                                       .lookup = Lookup::Shell});
  if (!child) return fail("could not be started: " + child.error().message, now);
  pid_ = child->pid;
  deadline_ = now + milliseconds(left_.front().timeout_ms);
}

void StartSteps::collect(Instant now) {
  int status = 0;
  if (!try_reap(pid_, &status)) {
    if (now < deadline_) return;
    kill_command();
    return fail("did not end within its timeout_ms", now);
  }
  pid_ = -1;
  if (status != 0) return fail(exit_in_words(status), now);
  left_.pop_front();
  failure_.clear();
}

void StartSteps::fail(const std::string& why, Instant now) {
  const std::vector<std::string>& command = left_.front().command;
  const std::string said = quoted_log(log_, log_from_);
  failure_ = "its step " + quoted_command(command) + " " + why +
             (said.empty() ? "" : " and wrote: " + said);
  next_attempt_ = now + kStartStepPause;
}

void StartSteps::kill_command() {
  if (pid_ >= 0) kill_with_group(pid_);
  pid_ = -1;
}

}  // namespace roulette::chaos::targets
