// Start-up hygiene, termination signals and kernel entropy.
//
// Invariant: a signal handler uses async-signal-safe calls only. The handlers' state is global,
// since a handler has no other way to find it.
#include "common/runtime/process.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <unistd.h>

#include <atomic>
#include <cstdio>
#include <cstring>
#include <ctime>
#include <string>
#include <utility>

#include "common/base/assert.h"
#include "common/runtime/clock.h"
#include "common/runtime/event_loop.h"
#include "common/runtime/hang_up.h"

namespace roulette::runtime {
namespace {

std::atomic<int> g_wake_fd{-1};
std::atomic<bool> g_stop_requested{false}, g_hung_up{false};
static_assert(std::atomic<int>::is_always_lock_free && std::atomic<bool>::is_always_lock_free);

void wake_for_termination() {
  const int saved = errno;
  const std::uint64_t one = 1;
  [[maybe_unused]] const ssize_t n = ::write(g_wake_fd.load(), &one, sizeof one);
  errno = saved;
}

bool is_ignored(int signal) {
  struct sigaction action {};
  return ::sigaction(signal, nullptr, &action) == 0 && action.sa_handler == SIG_IGN;
}

void set_handler(int signal, void (*handler)(int)) {
  struct sigaction action {};
  action.sa_handler = handler;
  sigemptyset(&action.sa_mask);
  action.sa_flags = SA_RESTART;
  ROULETTE_ASSERT(::sigaction(signal, &action, nullptr) == 0);
}

extern "C" void on_termination_signal(int) {
  if (g_stop_requested.exchange(true)) _exit(kForcedStopExitCode);
  wake_for_termination();
}

extern "C" void on_hang_up(int) {
  if (!ignores_hang_up() && !g_hung_up.exchange(true)) wake_for_termination();
}

Error system_error(const char* what) {
  return Error{ErrorKind::Internal, std::string(what) + ": " + std::strerror(errno)};
}

bool try_to_lock_memory() {
  // MCL_FUTURE turns a low limit into failing allocations later, so it is asked for only where the
  // limit cannot be met. MCL_ONFAULT keeps untouched pages (stacks, arenas) out of memory.
  rlimit limit{};
  if (::getrlimit(RLIMIT_MEMLOCK, &limit) != 0) return false;
  if (limit.rlim_cur != RLIM_INFINITY && ::geteuid() != 0) {
    constexpr rlim_t kEnough = 512UL * 1024 * 1024;
    if (limit.rlim_cur < kEnough) return false;
  }
  return ::mlockall(MCL_CURRENT | MCL_FUTURE | MCL_ONFAULT) == 0;
}

}  // namespace

Result<Hygiene> harden_process(const HygieneOptions& options) {
  // No debugger, no core file, no /proc/self/mem for others of this user.
  if (::prctl(PR_SET_DUMPABLE, 0) != 0) return system_error("PR_SET_DUMPABLE");
  const rlimit no_core{0, 0};
  if (::setrlimit(RLIMIT_CORE, &no_core) != 0) return system_error("RLIMIT_CORE");
  if (::signal(SIGPIPE, SIG_IGN) == SIG_ERR) return system_error("SIGPIPE");
  // A file that may not grow is an error of write(2), with a reason, and no death by a signal.
  if (::signal(SIGXFSZ, SIG_IGN) == SIG_ERR) return system_error("SIGXFSZ");
  if (options.launcher) {
    if (::prctl(PR_SET_PDEATHSIG, SIGKILL) != 0) return system_error("PR_SET_PDEATHSIG");
    // The launcher may have died between fork and prctl: then the signal never comes.
    if (::getppid() != *options.launcher) {
      return Error{ErrorKind::Preflight, "the parent process has exited"};
    }
  }
  Hygiene hygiene;
  if (options.lock_memory) hygiene.memory_locked = try_to_lock_memory();
  return hygiene;
}

// With a handler, because children would inherit an ignored signal.
void catch_hang_up() {
  for (const int signal : {SIGHUP, SIGPIPE}) {
    if (!is_ignored(signal)) set_handler(signal, on_hang_up);
  }
}

bool has_hung_up() { return g_hung_up; }

bool ignores_hang_up() { return is_ignored(SIGHUP); }

struct TerminationSignals::State {
  bool called_back = false;
  int fd = -1;
  std::unique_ptr<ReadWatch> watch;
  std::function<void()> on_terminate;
};

TerminationSignals::TerminationSignals(EventLoop& loop, std::function<void()> on_terminate)
    : state_(std::make_unique<State>()) {
  ROULETTE_ASSERT(g_wake_fd.load() < 0);
  state_->fd = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  ROULETTE_ASSERT(state_->fd >= 0);
  state_->on_terminate = std::move(on_terminate);
  state_->watch = std::make_unique<ReadWatch>(loop, state_->fd, [state = state_.get()] {
    std::uint64_t count = 0;
    if (::read(state->fd, &count, sizeof count) != sizeof count) return;
    if (!std::exchange(state->called_back, true)) state->on_terminate();
  });
  g_stop_requested = false;
  g_wake_fd = state_->fd;
  for (const int signal : {SIGTERM, SIGINT}) set_handler(signal, on_termination_signal);
  catch_hang_up();
  if (has_hung_up()) wake_for_termination();  // between two runs of a series
}

TerminationSignals::~TerminationSignals() {
  ::signal(SIGTERM, SIG_DFL);
  ::signal(SIGINT, SIG_DFL);
  state_->watch.reset();
  g_wake_fd = -1;
  ::close(state_->fd);
}

void KernelEntropy::fill(std::span<std::uint8_t> out) {
  while (!out.empty()) {
    const ssize_t n = ::getrandom(out.data(), out.size(), 0);
    if (n < 0 && errno == EINTR) continue;
    if (n <= 0) {
      std::fprintf(stderr, "getrandom: %s\n", std::strerror(errno));
      _exit(70);
    }
    out = out.subspan(static_cast<std::size_t>(n));
  }
}

BootId draw_boot_id(EntropySource& entropy) {
  ByteArray<16> bytes{};
  entropy.fill(bytes);
  return BootId(bytes);
}

std::int64_t wall_clock_us() { return clock_us(CLOCK_REALTIME); }

}  // namespace roulette::runtime
