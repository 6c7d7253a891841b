// See driver_process.h.
#include "chaos/workload/client/driver_process.h"

#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <utility>

#include <fcntl.h>
#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include "chaos/base/process/child_exit.h"
#include "chaos/workload/client/limits.h"

namespace roulette::chaos::workload {
namespace {

constexpr std::size_t kPipeBytes = std::size_t{64} * 1024;
constexpr std::size_t kErrorTailBytes = std::size_t{8} * 1024;
constexpr int kReadsAfterExit = 16;  // a pipe holds at most 1 MiB
constexpr Duration kWriteAgain = milliseconds(1);

using ReadBuffer = std::array<char, kPipeBytes>;

Error system_error(const std::string& what) {
  return {ErrorKind::Preflight, what + ": " + std::strerror(errno)};
}

// PR_SET_PDEATHSIG reaches only our own child, and that may be a shell or npx. With this, the
// kernel kills the whole group when the pipe's other end closes (fcntl(2), F_SETSIG).
bool kill_group_at_eof(int read_end, pid_t group) {
  return ::fcntl(read_end, F_SETOWN, -group) == 0 && ::fcntl(read_end, F_SETSIG, SIGKILL) == 0 &&
         ::fcntl(read_end, F_SETFL, O_ASYNC) == 0;
}

}  // namespace

DriverProcess::DriverProcess(runtime::EventLoop& loop, Events events)
    : loop_(loop), events_(std::move(events)) {}

DriverProcess::~DriverProcess() {
  if (pid_ < 0) return;
  input_.write = runtime::Descriptor();
  if (!stopped_) (void)exits_within(kDriverGrace);
  stop();
  if (exits_within(kDriverGrace)) wait_for_exit(pid_);
}

bool DriverProcess::exits_within(Duration limit) const {
  pollfd exit{pidfd_.get(), POLLIN, 0};
  return ::poll(&exit, 1, static_cast<int>(limit.us / 1000)) > 0;
}

bool DriverProcess::open_pipe(Pipe& pipe) {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return false;
  pipe = {runtime::Descriptor(ends[0]), runtime::Descriptor(ends[1])};
  return true;
}

Status DriverProcess::start(const std::vector<std::string>& command, const std::string& log) {
  if (!open_pipe(input_) || !open_pipe(output_) || !open_pipe(errors_) || !open_pipe(lifeline_) ||
      ::fcntl(input_.write.get(), F_SETFL, O_NONBLOCK) != 0)
    return system_error("pipe");
  if (!log.empty()) {
    log_ = runtime::Descriptor(::open(log.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
    if (!log_) return system_error(log);
  }
  SpawnRequest request;
  request.argv = command;
  request.environment = own_environment();
  request.lookup = Lookup::Shell;
  request.stdin_fd = input_.read.get();  // stays open here too, so no write raises SIGPIPE
  request.stdout_fd = output_.write.get();
  request.stderr_fd = errors_.write.get();
  request.control_fd = lifeline_.read.get();
  const Result<Spawned> child = spawner_.spawn(request);
  if (!child) return child.error();
  pid_ = child->pid;
  pidfd_ = runtime::Descriptor(child->pidfd);
  if (!kill_group_at_eof(lifeline_.read.get(), pid_)) return system_error("fcntl");
  for (runtime::Descriptor* end : {&output_.write, &errors_.write, &lifeline_.read})
    *end = runtime::Descriptor();
  output_watch_.emplace(loop_, output_.read.get(), [this] { read_output(); });
  errors_watch_.emplace(loop_, errors_.read.get(), [this] { read_errors(); });
  exit_watch_.emplace(loop_, pidfd_.get(), [this] { on_exit(); });
  return {};
}

void DriverProcess::stop() {
  if (std::exchange(stopped_, true) || pid_ < 0) return;
  ::kill(-pid_, SIGKILL);
  ::kill(pid_, SIGKILL);  // it may have left its group
  flush_.cancel();
  closed_.cancel();
  output_watch_.reset();
  errors_watch_.reset();
  exit_watch_.reset();
}

void DriverProcess::end(const std::string& what) {
  if (stopped_) return;
  stop();
  events_.ended(what);
}

std::uint64_t DriverProcess::send(const std::string& line) {
  ++lines_sent_;
  unwritten_.append(line).push_back('\n');
  const std::uint64_t position = written_ + unwritten_.size();
  if (!flush_.armed()) flush();
  return position;
}

void DriverProcess::flush() {
  const ssize_t count = ::write(input_.write.get(), unwritten_.data(), unwritten_.size());
  if (count > 0) {
    unwritten_.erase(0, static_cast<std::size_t>(count));
    written_ += static_cast<std::uint64_t>(count);
  }
  if (!unwritten_.empty()) flush_.arm(loop_.now() + kWriteAgain);
}

// False when there was nothing to read.
bool DriverProcess::read_output() {
  ReadBuffer buffer;
  const ssize_t count = ::read(output_.read.get(), buffer.data(), buffer.size());
  if (count == 0 && output_watch_) {  // its exit, which follows, is the better explanation
    output_watch_.reset();
    closed_.arm(loop_.now() + kDriverGrace);
  }
  if (count <= 0) return false;
  for (std::string_view rest(buffer.data(), static_cast<std::size_t>(count)); !stopped_;) {
    const std::size_t line_end = rest.find('\n');
    partial_line_.append(rest.substr(0, line_end));
    if (partial_line_.size() > kMaxDriverLineBytes)
      end("wrote a line of more than " + std::to_string(kMaxDriverLineBytes) + " bytes");
    if (stopped_ || line_end == std::string_view::npos) break;
    events_.line(std::exchange(partial_line_, {}));
    rest.remove_prefix(line_end + 1);
  }
  return !stopped_;
}

bool DriverProcess::read_errors() {
  ReadBuffer buffer;
  const ssize_t count = ::read(errors_.read.get(), buffer.data(), buffer.size());
  if (count == 0) errors_watch_.reset();
  if (count <= 0) return false;
  const auto size = static_cast<std::size_t>(count);
  // The log is for people. No verdict depends on it, so a failed write only ends it.
  if (log_ && (error_bytes_ >= kMaxDriverLogBytes || ::write(log_.get(), buffer.data(), size) < 0))
    log_ = runtime::Descriptor();
  error_bytes_ += size;
  error_tail_.append(buffer.data(), size);
  if (error_tail_.size() > kErrorTailBytes)
    error_tail_.erase(0, error_tail_.size() - kErrorTailBytes);
  const std::uint64_t limit = kDriverStderrBytes + lines_sent_ * kDriverStderrBytesPerCall;
  if (error_bytes_ > limit)
    end("wrote more than " + std::to_string(limit) + " bytes to its standard error");
  return !stopped_;
}

std::string DriverProcess::last_errors() const {
  if (error_bytes_ == error_tail_.size()) return error_tail_;
  const std::size_t first_end = error_tail_.find('\n');  // half a secret would not be recognised
  return first_end == std::string::npos ? "" : error_tail_.substr(first_end + 1);
}

void DriverProcess::on_exit() {
  for (int i = 0; i < kReadsAfterExit && read_errors(); ++i) continue;
  for (int i = 0; i < kReadsAfterExit && !stopped_ && read_output(); ++i) continue;
  siginfo_t exit{};
  if (::waitid(P_PID, static_cast<id_t>(pid_), &exit, WEXITED | WNOHANG | WNOWAIT) != 0)
    return end("exited");
  if (exit.si_pid == 0) return;
  end((exit.si_code == CLD_EXITED ? "exited with status " : "was killed by signal ") +
      std::to_string(exit.si_status));
}

}  // namespace roulette::chaos::workload
