// fork and exec: see spawner.h.
#include "chaos/base/process/spawner.h"

#include <array>
#include <cstring>
#include <utility>

#include <fcntl.h>
#include <linux/close_range.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "chaos/base/power/write_filter.h"
#include "chaos/base/process/program_answer.h"
#include "common/runtime/descriptor.h"

namespace roulette::chaos::inline base {
namespace {

constexpr int kControlFd = 3;
constexpr int kFirstSpareFd = 10;

// Why the child could not become the program. The child is a copy of this process, so a pointer to
// a literal is valid in both. A message without a step only carries the listener.
struct Failure {
  const char* step = nullptr;
  long error = 0;
};

// Everything that needs an allocation is prepared before fork.
struct ChildPlan {
  const SpawnRequest& request;
  std::string file;
  std::vector<char*> argv, envp;
  pid_t parent = 0;
  int report_fd = -1;
  sigset_t callers_mask = {};

  void require(bool done, const char* step) const {
    if (done) return;
    Failure failure{step, errno};
    iovec body{&failure, sizeof failure};
    const msghdr message{nullptr, 0, &body, 1, nullptr, 0, 0};
    // Behind the filter, any other write would wait for an answer.
    power::unwatched_sendmsg(report_fd, &message, MSG_NOSIGNAL);
    _exit(127);
  }
};

// A Failure with room for one descriptor.
struct Report {
  Report() = default;
  Report(const Report&) = delete;
  Report& operator=(const Report&) = delete;
  Failure failure;
  iovec body{&failure, sizeof failure};
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(int))> room{};
  msghdr message{nullptr, 0, &body, 1, room.data(), room.size(), 0};
};

bool send_descriptor(int report_fd, int fd) {
  Report report;
  cmsghdr* header = CMSG_FIRSTHDR(&report.message);
  header->cmsg_level = SOL_SOCKET;
  header->cmsg_type = SCM_RIGHTS;
  header->cmsg_len = CMSG_LEN(sizeof fd);
  std::memcpy(CMSG_DATA(header), &fd, sizeof fd);
  return power::unwatched_sendmsg(report_fd, &report.message, MSG_NOSIGNAL) ==
         static_cast<ssize_t>(sizeof(Failure));
}

// The child starts with all signals blocked. Our handlers are removed before any is unblocked:
// they write to descriptors that the child shares with us.
void remove_handlers() {
  for (int number = 1; number < NSIG; ++number) {
    struct sigaction action {};
    if (sigaction(number, nullptr, &action) == 0 && action.sa_handler != SIG_IGN)
      signal(number, SIG_DFL);
  }
}

void set_signals(ChildPlan& plan) {
  remove_handlers();
  if (plan.request.isolation == Isolation::Supervised) {
    signal(SIGPIPE, SIG_DFL);
    sigemptyset(&plan.callers_mask);
  }
  sigprocmask(SIG_SETMASK, &plan.callers_mask, nullptr);
}

void set_descriptors(ChildPlan& plan) {
  const SpawnRequest& request = plan.request;
  std::array<int, kControlFd + 1> sources{
      request.stdin_fd.value_or(-1), request.stdout_fd.value_or(-1), request.stderr_fd.value_or(-1),
      request.control_fd.value_or(-1)};
  if (!request.output_path.empty()) {
    sources[1] = sources[2] =
        open(request.output_path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    plan.require(sources[1] >= 0, "open of the output file: ");
  }
  if (!request.reads_our_stdin && !request.stdin_fd) {
    sources[0] = open("/dev/null", O_RDONLY | O_CLOEXEC);
    plan.require(sources[0] >= 0, "open of /dev/null: ");
  }
  // Out of the way of the low numbers first, so that no dup2 overwrites one that is still needed.
  const auto move_up = [&plan](int& fd) {
    if (fd < 0) return;
    const int spare = fcntl(fd, F_DUPFD_CLOEXEC, kFirstSpareFd);
    plan.require(spare >= 0, "dup2: ");
    fd = spare;
  };
  move_up(plan.report_fd);
  for (int& fd : sources) move_up(fd);
  int target = 0;
  for (const int fd : sources) {
    plan.require(fd < 0 || dup2(fd, target) >= 0, "dup2: ");
    ++target;
  }
  if (request.isolation != Isolation::Supervised) return;
  const unsigned first = request.control_fd ? kControlFd + 1 : kControlFd;
  plan.require(syscall(SYS_close_range, first, ~0U, CLOSE_RANGE_CLOEXEC) == 0, "close_range: ");
}

// The system calls themselves: the C library would try to reach the parent's other threads.
void set_account(const ChildPlan& plan, const UnixAccount& account) {
  plan.require(syscall(SYS_setgroups, account.groups.size(), account.groups.data()) == 0,
               "setgroups: ");
  plan.require(syscall(SYS_setresgid, account.gid, account.gid, account.gid) == 0, "setresgid: ");
  plan.require(syscall(SYS_setresuid, account.uid, account.uid, account.uid) == 0, "setresuid: ");
}

// Only async-signal-safe calls: the tool has threads.
[[noreturn]] void become(ChildPlan& plan) {
  const SpawnRequest& request = plan.request;
  if (request.isolation == Isolation::Supervised) plan.require(setpgid(0, 0) == 0, "setpgid: ");
  if (request.isolation == Isolation::Session) plan.require(setsid() >= 0, "setsid: ");
  set_signals(plan);
  if (!request.work_dir.empty()) plan.require(chdir(request.work_dir.c_str()) == 0, "chdir: ");
  set_descriptors(plan);
  if (request.account) set_account(plan, *request.account);  // it clears the death signal
  if (request.death_signal != 0) {
    plan.require(prctl(PR_SET_PDEATHSIG, request.death_signal) == 0, "PR_SET_PDEATHSIG: ");
    plan.require(getppid() == plan.parent, "the tool is gone: ");  // between fork and prctl
  }
  if (rlimit locks{}; request.file_locks_limit && getrlimit(RLIMIT_LOCKS, &locks) == 0) {
    locks.rlim_cur = *request.file_locks_limit;
    setrlimit(RLIMIT_LOCKS, &locks);  // fails under a hard limit: roots_of() then finds none
  }
  if (const unsigned long slack_ns = request.timer_slack_us * 1000UL; slack_ns > 0)
    plan.require(prctl(PR_SET_TIMERSLACK, slack_ns) == 0, "PR_SET_TIMERSLACK: ");
  if (request.watched) {
    const int listener = power::install_write_filter(request.watched_calls);
    plan.require(listener >= 0 && send_descriptor(plan.report_fd, listener),
                 "installing a seccomp filter: ");
  }
  const auto exec = request.lookup == Lookup::Shell ? execvpe : execve;
  exec(plan.file.c_str(), plan.argv.data(), plan.envp.data());
  plan.require(false, request.isolation == Isolation::Supervised ? "execve: " : "");
  _exit(127);
}

std::vector<char*> pointers(const std::vector<std::string>& texts) {
  std::vector<char*> out;
  for (const std::string& text : texts) out.push_back(const_cast<char*>(text.c_str()));
  out.push_back(nullptr);
  return out;
}

// The child's next message; nothing once it has become the program. A listener that came goes into
// `listener`.
std::optional<Failure> hear(int report_fd, runtime::Descriptor& listener) {
  Report report;
  ssize_t got = 0;
  do {
    got = recvmsg(report_fd, &report.message, MSG_CMSG_CLOEXEC);
  } while (got < 0 && errno == EINTR);
  if (got != static_cast<ssize_t>(sizeof(Failure))) return std::nullopt;
  if (const cmsghdr* header = CMSG_FIRSTHDR(&report.message); header != nullptr) {
    int fd = -1;
    std::memcpy(&fd, CMSG_DATA(header), sizeof fd);
    listener = runtime::Descriptor(fd);
  }
  return report.failure;
}

Result<Spawned> spawn_with_pidfd(const SpawnRequest& request) {
  Result<Spawned> child = spawn(request);
  if (!child) return child.error().with_context(request.argv[0]);
  // Not reaped yet, so the number cannot have been given to another process.
  child->pidfd = static_cast<int>(syscall(SYS_pidfd_open, child->pid, 0));
  if (child->pidfd >= 0) return child;
  const Error error{ErrorKind::Preflight, std::string("pidfd_open: ") + strerror(errno)};
  if (child->listener >= 0) close(child->listener);
  kill(child->pid, SIGKILL);
  waitpid(child->pid, nullptr, 0);
  return error;
}

}  // namespace

std::vector<std::string> own_environment() {
  std::vector<std::string> out;
  for (char** entry = environ; *entry != nullptr; ++entry) out.emplace_back(*entry);
  return out;
}

SpawnRequest like_us(std::vector<std::string> argv) {
  return {.argv = std::move(argv),
          .environment = own_environment(),
          .reads_our_stdin = true,
          .isolation = Isolation::None,
          .lookup = Lookup::Shell,
          .death_signal = 0};
}

Result<Spawned> spawn(const SpawnRequest& request) {
  ROULETTE_ASSERT(!request.argv.empty());
  ChildPlan plan{request, request.argv[0], pointers(request.argv), pointers(request.environment),
                 getpid()};
  if (request.lookup == Lookup::Path && plan.file.find('/') == std::string::npos)
    plan.file = program_on_path(plan.file).value_or("");  // execve("") gives ENOENT
  std::array<int, 2> ends{};
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return Error{ErrorKind::Io, std::string("socketpair: ") + strerror(errno)};
  const runtime::Descriptor reports(ends[0]);
  plan.report_fd = ends[1];
  sigset_t all;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &plan.callers_mask);
  const pid_t pid = fork();
  if (pid == 0) become(plan);
  const int fork_error = errno;
  pthread_sigmask(SIG_SETMASK, &plan.callers_mask, nullptr);
  close(ends[1]);
  if (pid < 0) return Error{ErrorKind::Io, std::string("fork: ") + strerror(fork_error)};
  runtime::Descriptor listener;
  std::optional<Failure> failure = hear(reports.get(), listener);
  if (failure && failure->step == nullptr) failure = hear(reports.get(), listener);
  if (!failure) return Spawned{pid, -1, listener.release()};
  listener = runtime::Descriptor();
  waitpid(pid, nullptr, 0);
  return Error{ErrorKind::Preflight,
               std::string(failure->step) + strerror(static_cast<int>(failure->error))};
}

Result<pid_t> fork_apart(const std::function<void()>& work) {
  sigset_t all, callers_mask;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &callers_mask);
  const pid_t pid = fork();
  const int fork_error = errno;
  if (pid == 0) {
    setsid();
    remove_handlers();
  }
  pthread_sigmask(SIG_SETMASK, &callers_mask, nullptr);
  if (pid < 0) return Error{ErrorKind::Io, std::string("fork: ") + strerror(fork_error)};
  if (pid > 0) return pid;
  work();
  _exit(0);
}

Error become_program(const std::vector<std::string>& argv) {
  const std::vector<char*> words = pointers(argv);
  execv(words[0], words.data());
  return {ErrorKind::Preflight, argv[0] + ": " + strerror(errno)};
}

void Spawner::serve() {
  std::unique_lock lock(mutex_);
  while (true) {
    changed_.wait(lock, [this] { return ending_ || request_ != nullptr; });
    if (ending_) return;
    answer_ = spawn_with_pidfd(*std::exchange(request_, nullptr));
    changed_.notify_all();
  }
}

Spawner::~Spawner() {
  {
    const std::lock_guard lock(mutex_);
    ending_ = true;
  }
  changed_.notify_all();
  thread_.join();
}

Result<Spawned> Spawner::spawn(const SpawnRequest& request) {
  std::unique_lock lock(mutex_);
  request_ = &request;
  changed_.notify_all();
  changed_.wait(lock, [this] { return request_ == nullptr; });
  return std::move(answer_);
}

}  // namespace roulette::chaos::inline base
