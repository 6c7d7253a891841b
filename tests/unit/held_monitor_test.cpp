// A killed container stays uncollected while its monitor is held.
#include "chaos/targets/system/process/held_monitor.h"

#include <array>
#include <csignal>

#include <poll.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>
#include <catch2/catch.hpp>

namespace {

using roulette::chaos::HeldProcess;
using roulette::chaos::targets::HeldMonitor;

// A process of this name, which exits when it has collected its only child.
struct MonitorOfOne {
  explicit MonitorOfOne(const char* name) {
    std::array<int, 2> ends{};
    REQUIRE(::pipe(ends.data()) == 0);
    pid = ::fork();
    if (pid == 0) {
      ::prctl(PR_SET_NAME, name);
      const pid_t started = ::fork();
      if (started == 0) ::_exit(static_cast<int>(::sleep(60)));
      if (::write(ends[1], &started, sizeof started) > 0) ::waitpid(started, nullptr, 0);
      ::_exit(0);
    }
    ::close(ends[1]);
    REQUIRE(::read(ends[0], &child, sizeof child) > 0);
    ::close(ends[0]);
  }
  pid_t pid = 0, child = 0;
};

}  // namespace

TEST_CASE("a held monitor learns of its container's death only when it is let go") {
  const MonitorOfOne monitor("conmon");
  const auto first = HeldProcess::hold_unread(monitor.child);
  REQUIRE(first.ok());
  {
    const auto held = HeldMonitor::hold(*first);
    REQUIRE(held.ok());
    CHECK_FALSE(roulette::chaos::targets::has_died(*first));
    REQUIRE(first->signal(SIGKILL).ok());
    pollfd ended{first->pidfd(), POLLIN, 0};
    REQUIRE(::poll(&ended, 1, -1) == 1);
    CHECK(roulette::chaos::targets::has_died(*first));
    CHECK((*held)->holds());
  }
  CHECK(::waitpid(monitor.pid, nullptr, 0) == monitor.pid);
}

TEST_CASE("a parent that is not a container's monitor is never stopped") {
  const MonitorOfOne monitor("supervisord");
  const auto first = HeldProcess::hold_unread(monitor.child);
  REQUIRE(first.ok());
  const auto held = HeldMonitor::hold(*first);
  REQUIRE(first->signal(SIGKILL).ok());
  REQUIRE_FALSE(held.ok());
  CHECK_THAT(held.error().message, Catch::Contains("neither conmon nor containerd-shim"));
  CHECK(::waitpid(monitor.pid, nullptr, 0) == monitor.pid);
}
