// See standby.h.
#include "chaos/base/process/standby.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <string>

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>

#include "chaos/base/process/child_exit.h"
#include "chaos/base/process/spawner.h"

namespace roulette::chaos::inline base {
namespace {

// `kept` is sorted.
bool close_all_but(const std::vector<int>& kept) {
  unsigned first = 0;
  for (const int fd : kept) {
    const auto next = static_cast<unsigned>(fd);
    if (first < next && syscall(SYS_close_range, first, next - 1, 0) != 0) return false;
    first = next + 1;
  }
  return syscall(SYS_close_range, first, ~0U, 0) == 0;
}

}  // namespace

Result<std::unique_ptr<Standby>> Standby::start(std::vector<int> kept,
                                                const std::function<void()>& action) {
  std::array<int, 2> ends{};
  if (pipe2(ends.data(), O_CLOEXEC) != 0)
    return Error{ErrorKind::Io, std::string("pipe: ") + std::strerror(errno)};
  const runtime::Descriptor watched(ends[0]);
  std::unique_ptr<Standby> out(new Standby);
  out->alive_ = runtime::Descriptor(ends[1]);
  kept.push_back(watched.get());
  std::ranges::sort(kept);
  const Result<pid_t> pid = fork_apart([&] {
    prctl(PR_SET_NAME, "part-standby");  // so that it outlives a kill of the tool by name
    if (!close_all_but(kept)) return;
    char unused = 0;
    while (read(watched.get(), &unused, 1) < 0 && errno == EINTR) {
    }
    action();
  });
  if (!pid) return pid.error();
  out->pid_ = *pid;
  return out;
}

Standby::~Standby() {
  if (pid_ < 0 || !alive_) return;
  kill_and_reap(pid_);
}

}  // namespace roulette::chaos::inline base
