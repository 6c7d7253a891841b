// The command line and the environment of a process, also while it begins another program.
#include "chaos/base/process/proc_files.h"

#include <algorithm>
#include <csignal>
#include <string>
#include <vector>

#include <sys/wait.h>

#include <catch2/catch.hpp>

#include "chaos/base/process/start_apart.h"

namespace roulette::chaos {
namespace {

struct StartedProgram {
  StartedProgram(const std::vector<std::string>& words, const std::vector<std::string>& variables)
      : pid(start_apart(words, "/dev/null", Lineage::None, SIGKILL, {.environment = variables})
                .value()) {}
  StartedProgram(const StartedProgram&) = delete;
  StartedProgram& operator=(const StartedProgram&) = delete;
  ~StartedProgram() {
    ::kill(pid, SIGKILL);
    ::waitpid(pid, nullptr, 0);
  }
  pid_t pid;
};

TEST_CASE("a process that begins one program after another always has its words and variables") {
  const std::string script = R"(exec /bin/sh -c "$0" "$0")";
  const std::vector<std::string> words{"/bin/sh", "-c", script, script};
  const std::string variable = "LONGER_THAN_ONE_READ=" + std::string(20000, 'x');
  const StartedProgram shell(words, {variable});
  int wrong_words = 0, wrong_variables = 0;
  for (int i = 0; i < 1000; ++i) {
    if (command_line_of(shell.pid) != words) ++wrong_words;
    if (std::ranges::count(environment_of(shell.pid), variable) != 1) ++wrong_variables;
  }
  CHECK(wrong_words == 0);
  CHECK(wrong_variables == 0);
}

TEST_CASE("a process that has ended has no words and no variables") {
  const StartedProgram ended({"/bin/true"}, {"MODE=staging"});
  siginfo_t how{};
  REQUIRE(::waitid(P_PID, static_cast<id_t>(ended.pid), &how, WEXITED | WNOWAIT) == 0);
  CHECK(command_line_of(ended.pid).empty());
  CHECK(environment_of(ended.pid).empty());
}

}  // namespace
}  // namespace roulette::chaos
