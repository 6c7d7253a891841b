// See contained_process.h. There are three processes: ours makes the namespaces, its child is their
// first process and reaps orphans, and the child of that does the work.
#include "chaos/base/process/contained_process.h"

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <utility>

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "chaos/base/process/child_exit.h"
#include "chaos/base/process/spawner.h"

namespace roulette::chaos::inline base {
namespace {

constexpr int kReportFd = 3;
constexpr std::size_t kLongestOutputLine = 65'536;  // a longer one is returned in pieces

sigset_t relayed_signals() {
  sigset_t out;
  sigemptyset(&out);
  sigaddset(&out, SIGTERM);
  sigaddset(&out, SIGCHLD);
  return out;
}

// The end that is read never blocks.
Status open_pipe(runtime::Descriptor& read_end, runtime::Descriptor& write_end) {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0)
    return Error{ErrorKind::Io, std::string("pipe: ") + std::strerror(errno)};
  read_end = runtime::Descriptor(ends[0]);
  write_end = runtime::Descriptor(ends[1]);
  ::fcntl(ends[0], F_SETFL, O_NONBLOCK);
  return {};
}

void read_pipe(const runtime::Descriptor& pipe, std::string& out) {
  std::array<char, 4096> piece{};
  for (ssize_t got = 0; (got = ::read(pipe.get(), piece.data(), piece.size())) > 0;)
    out.append(piece.data(), static_cast<std::size_t>(got));
}

// Our other descriptors include locks, and the pipes of other such processes.
bool keep_only_pipes(int output, int reports) {
  const int spare = ::fcntl(reports, F_DUPFD, kReportFd + 1);
  return ::dup2(output, STDOUT_FILENO) >= 0 && ::dup2(output, STDERR_FILENO) >= 0 &&
         ::dup3(spare, kReportFd, O_CLOEXEC) >= 0 &&
         ::syscall(SYS_close_range, kReportFd + 1, ~0U, 0) == 0;
}

// If the tool has died before the request, its end of the pipe is closed.
void die_with_parent() {
  pollfd reports{kReportFd, 0, 0};
  if (::prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || ::poll(&reports, 1, 0) != 0) ::_exit(1);
}

// Runs `next` in a child, passes SIGTERM on to it, and reaps all children until it has ended.
void relay_to_child(const Status& so_far, const ContainedProcess::Work& work,
                    const std::function<void()>& next) {
  const Result<pid_t> child = so_far ? fork_apart(next) : so_far.error();
  if (!child) return work(child.error());
  const sigset_t signals = relayed_signals();
  while (true) {
    if (::sigwaitinfo(&signals, nullptr) == SIGTERM) ::kill(*child, SIGTERM);
    for (pid_t ended = 0; (ended = ::waitpid(-1, nullptr, WNOHANG)) > 0;) {
      if (ended == *child) return;
    }
  }
}

// An exception must not reach the callers of start(), of which this process has a copy.
void contain(const PrivateView& view, const ContainedProcess::Work& work) noexcept {
  const std::vector<std::string> sockets = unix_socket_paths();
  const Status entered = enter_namespaces();
  die_with_parent();
  relay_to_child(entered, work, [&] {
    die_with_parent();
    relay_to_child(mount_view(view, sockets), work, [&] {
      const sigset_t signals = relayed_signals();
      ::sigprocmask(SIG_UNBLOCK, &signals, nullptr);
      work(Status{});
    });
  });
}

void work_uncontained(const ContainedProcess::Work& work) noexcept {
  die_with_parent();
  const sigset_t signals = relayed_signals();
  ::sigprocmask(SIG_UNBLOCK, &signals, nullptr);
  work(Status{});
}

}  // namespace

Result<std::unique_ptr<ContainedProcess>> ContainedProcess::start(
    const std::optional<PrivateView>& view, const Work& work) {
  std::unique_ptr<ContainedProcess> out(new ContainedProcess());
  runtime::Descriptor output, reports;
  if (const Status made = open_pipe(out->output_pipe_, output); !made) return made.error();
  if (const Status made = open_pipe(out->report_pipe_, reports); !made) return made.error();
  std::fflush(nullptr);
  const sigset_t signals = relayed_signals();
  sigset_t before;
  ::sigprocmask(SIG_BLOCK, &signals, &before);
  const Result<pid_t> pid = fork_apart([&] {
    if (!keep_only_pipes(output.get(), reports.get())) return;
    view ? contain(*view, work) : work_uncontained(work);
  });
  ::sigprocmask(SIG_SETMASK, &before, nullptr);
  if (!pid) return pid.error();
  out->pid_ = *pid;
  return out;
}

void ContainedProcess::report(std::string_view text) {
  while (!text.empty()) {
    const ssize_t written = ::write(kReportFd, text.data(), text.size());
    if (written < 0 && errno != EINTR) return;  // nobody is left to read it
    if (written > 0) text.remove_prefix(static_cast<std::size_t>(written));
  }
}

ContainedProcess::~ContainedProcess() {
  if (has_ended()) return;
  kill_and_reap(pid_);
}

std::vector<std::string> ContainedProcess::look() {
  if (!has_ended() && !still_runs(pid_)) pid_ = -1;
  read_pipe(report_pipe_, reports_);
  read_pipe(output_pipe_, output_);
  std::vector<std::string> lines;
  for (std::size_t end = 0; (end = output_.find('\n')) != std::string::npos;) {
    lines.push_back(output_.substr(0, end));
    output_.erase(0, end + 1);
  }
  if (output_.size() > (has_ended() ? 0 : kLongestOutputLine))
    lines.push_back(std::exchange(output_, {}));
  return lines;
}

void ContainedProcess::terminate() {
  if (!has_ended() && !std::exchange(terminated_, true)) ::kill(pid_, SIGTERM);
}

}  // namespace roulette::chaos::inline base
