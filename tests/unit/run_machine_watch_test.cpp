// That a pause of the whole process is seen, with its length, and nothing else is one.
#include <sys/wait.h>
#include <unistd.h>
#include <csignal>

#include <catch2/catch.hpp>

#include "chaos/engine/folder/machine_watch.h"

using namespace roulette::chaos::engine;

TEST_CASE("a process that was not run for a second knows from when to when") {
  int result_pipe[2];
  REQUIRE(::pipe(result_pipe) == 0);
  const pid_t child = ::fork();
  if (child == 0) {
    MachineWatch watch;
    ::usleep(200'000);  // it sleeps by now
    ::raise(SIGSTOP);
    std::int64_t longest_us = 0;
    for (int i = 0; i < 1000 && longest_us == 0; ++i) {
      ::usleep(10'000);
      for (const MachinePause& pause : watch.take())
        longest_us = std::max(longest_us, pause.to_us - pause.from_us);
    }
    static_cast<void>(!::write(result_pipe[1], &longest_us, sizeof longest_us));
    ::_exit(0);
  }
  int status = 0;
  REQUIRE(::waitpid(child, &status, WUNTRACED) == child);
  REQUIRE(WIFSTOPPED(status));
  ::usleep(1'000'000);
  ::kill(child, SIGCONT);
  std::int64_t longest_us = 0;
  REQUIRE(::read(result_pipe[0], &longest_us, sizeof longest_us) == sizeof longest_us);
  REQUIRE(::waitpid(child, &status, 0) == child);
  CHECK(longest_us >= 900'000);
}
