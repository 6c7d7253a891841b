// fork and exec on a thread of its own: see spawner.h.
#include "chaos/process/spawner.h"

#include <condition_variable>
#include <cstring>
#include <mutex>
#include <thread>

#include <fcntl.h>
#include <linux/close_range.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "chaos/fault/power/write_filter.h"

namespace roulette::chaos {
namespace {

constexpr int kControlFd = 3;

// What the child tells when it could not become the program; step 0 comes with a listener.
struct Failure {
  int step = 0;
  int error = 0;
};
constexpr const char* kSteps[] = {"",
                                  "setpgid",
                                  "PR_SET_PDEATHSIG",
                                  "the tool is gone",
                                  "chdir",
                                  "open of the output file",
                                  "open of /dev/null",
                                  "dup2",
                                  "close_range",
                                  "execve",
                                  "the seccomp filter that power loss needs",
                                  "PR_SET_TIMERSLACK"};

struct ChildPlan {
  std::vector<char*> argv;
  std::vector<char*> envp;
  const char* work_dir;
  const char* output_path;
  int control_fd;
  int report_fd;
  pid_t parent;
  bool watched;
  unsigned timer_slack_us;
};

[[noreturn]] void fail_in_child(int report_fd, int step) {
  const Failure failure{step, errno};
  // No write(2): behind the filter that would wait for an answer.
  [[maybe_unused]] const auto sent = send(report_fd, &failure, sizeof failure, MSG_NOSIGNAL);
  _exit(127);
}

union OneDescriptor {
  cmsghdr align;
  char room[CMSG_SPACE(sizeof(int))];
};

// Sends `fd` along with a Failure that is none.
bool send_descriptor(int report_fd, int fd) {
  Failure none;
  iovec body{&none, sizeof none};
  OneDescriptor control{};
  msghdr message{};
  message.msg_iov = &body;
  message.msg_iovlen = 1;
  message.msg_control = &control;
  message.msg_controllen = sizeof control.room;
  cmsghdr* header = CMSG_FIRSTHDR(&message);
  header->cmsg_level = SOL_SOCKET;
  header->cmsg_type = SCM_RIGHTS;
  header->cmsg_len = CMSG_LEN(sizeof fd);
  std::memcpy(CMSG_DATA(header), &fd, sizeof fd);
  return sendmsg(report_fd, &message, MSG_NOSIGNAL) == static_cast<ssize_t>(sizeof none);
}

// Only async-signal-safe calls: the tool has threads.
[[noreturn]] void become(const ChildPlan& plan) {
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, nullptr);
  signal(SIGPIPE, SIG_DFL);
  if (setpgid(0, 0) != 0) fail_in_child(plan.report_fd, 1);
  if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0) fail_in_child(plan.report_fd, 2);
  if (getppid() != plan.parent) fail_in_child(plan.report_fd, 3);  // died between fork and prctl
  if (chdir(plan.work_dir) != 0) fail_in_child(plan.report_fd, 4);
  const int output = open(plan.output_path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
  if (output < 0) fail_in_child(plan.report_fd, 5);
  const int null = open("/dev/null", O_RDONLY | O_CLOEXEC);
  if (null < 0) fail_in_child(plan.report_fd, 6);
  // Out of the way of the low numbers first, so that no dup2 overwrites one that is still needed.
  const int report = fcntl(plan.report_fd, F_DUPFD_CLOEXEC, 10);
  const int control = plan.control_fd < 0 ? -1 : fcntl(plan.control_fd, F_DUPFD_CLOEXEC, 10);
  const int out = fcntl(output, F_DUPFD_CLOEXEC, 10);
  const int in = fcntl(null, F_DUPFD_CLOEXEC, 10);
  if (report < 0 || out < 0 || in < 0 || (plan.control_fd >= 0 && control < 0))
    fail_in_child(plan.report_fd, 7);
  if (dup2(in, 0) < 0 || dup2(out, 1) < 0 || dup2(out, 2) < 0) fail_in_child(report, 7);
  if (control >= 0 && dup2(control, kControlFd) < 0) fail_in_child(report, 7);
  const unsigned first = control >= 0 ? kControlFd + 1 : kControlFd;
  if (syscall(SYS_close_range, first, ~0U, CLOSE_RANGE_CLOEXEC) != 0) fail_in_child(report, 8);
  if (plan.timer_slack_us > 0 && prctl(PR_SET_TIMERSLACK, plan.timer_slack_us * 1000UL) != 0)
    fail_in_child(report, 11);
  if (plan.watched) {
    const int listener = install_write_filter();
    if (listener < 0 || !send_descriptor(report, listener)) fail_in_child(report, 10);
  }
  execve(plan.argv[0], plan.argv.data(), plan.envp.data());
  fail_in_child(report, 9);
}

std::vector<char*> pointers(const std::vector<std::string>& texts) {
  std::vector<char*> out;
  for (const std::string& text : texts) out.push_back(const_cast<char*>(text.c_str()));
  out.push_back(nullptr);
  return out;
}

// The child's next word; nothing once it has become the program. A listener that came goes into
// `listener`.
std::optional<Failure> hear(int report_fd, int& listener) {
  Failure failure;
  iovec body{&failure, sizeof failure};
  OneDescriptor control{};
  msghdr message{};
  message.msg_iov = &body;
  message.msg_iovlen = 1;
  message.msg_control = &control;
  message.msg_controllen = sizeof control.room;
  ssize_t got = 0;
  do {
    got = recvmsg(report_fd, &message, MSG_CMSG_CLOEXEC);
  } while (got < 0 && errno == EINTR);
  if (got != static_cast<ssize_t>(sizeof failure)) return std::nullopt;
  if (const cmsghdr* header = CMSG_FIRSTHDR(&message); header != nullptr)
    std::memcpy(&listener, CMSG_DATA(header), sizeof listener);
  return failure;
}

Result<Spawned> fork_and_exec(const SpawnRequest& request) {
  int report[2];
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, report) != 0)
    return Error{ErrorKind::Io, std::string("socketpair: ") + strerror(errno)};
  const ChildPlan plan{pointers(request.argv),
                       pointers(request.environment),
                       request.work_dir.c_str(),
                       request.output_path.c_str(),
                       request.control_fd.value_or(-1),
                       report[1],
                       getpid(),
                       request.watched,
                       request.timer_slack_us};
  const pid_t pid = fork();
  if (pid == 0) become(plan);
  close(report[1]);
  if (pid < 0) {
    close(report[0]);
    return Error{ErrorKind::Io, std::string("fork: ") + strerror(errno)};
  }
  int listener = -1;
  std::optional<Failure> failure = hear(report[0], listener);
  if (failure && failure->step == 0) failure = hear(report[0], listener);
  close(report[0]);
  if (failure) {
    if (listener >= 0) close(listener);
    waitpid(pid, nullptr, 0);
    return Error{ErrorKind::Preflight,
                 request.argv[0] + ": " + kSteps[failure->step] + ": " + strerror(failure->error)};
  }
  // Not reaped yet, so the number cannot have been given to another process.
  const int pidfd = static_cast<int>(syscall(SYS_pidfd_open, pid, 0));
  if (pidfd < 0) {
    if (listener >= 0) close(listener);
    kill(pid, SIGKILL);
    waitpid(pid, nullptr, 0);
    return Error{ErrorKind::Preflight, std::string("pidfd_open: ") + strerror(errno)};
  }
  return Spawned{pid, pidfd, listener};
}

}  // namespace

struct Spawner::State {
  std::mutex mutex;
  std::condition_variable changed;
  const SpawnRequest* request = nullptr;
  std::optional<Result<Spawned>> answer;
  bool ending = false;
  std::thread thread;

  void serve() {
    std::unique_lock lock(mutex);
    while (true) {
      changed.wait(lock, [this] { return ending || (request != nullptr && !answer); });
      if (ending) return;
      answer = fork_and_exec(*request);
      changed.notify_all();
    }
  }
};

Spawner::Spawner() : state_(std::make_unique<State>()) {
  state_->thread = std::thread([state = state_.get()] { state->serve(); });
}

Spawner::~Spawner() {
  {
    const std::lock_guard lock(state_->mutex);
    state_->ending = true;
  }
  state_->changed.notify_all();
  state_->thread.join();
}

Result<Spawned> Spawner::spawn(const SpawnRequest& request) {
  ROULETTE_ASSERT(!request.argv.empty());
  std::unique_lock lock(state_->mutex);
  state_->request = &request;
  state_->changed.notify_all();
  state_->changed.wait(lock, [this] { return state_->answer.has_value(); });
  Result<Spawned> answer = std::move(*state_->answer);
  state_->answer.reset();
  state_->request = nullptr;
  return answer;
}

}  // namespace roulette::chaos
