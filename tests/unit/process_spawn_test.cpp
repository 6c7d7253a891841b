// The one way to start a program, and the one way to take a quantile.
#include <csignal>
#include <filesystem>
#include <fstream>
#include <numeric>
#include <string>
#include <thread>
#include <vector>

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>
#include <catch2/catch.hpp>

#include "chaos/base/process/program_answer.h"
#include "chaos/base/process/spawner.h"
#include "chaos/base/stats/quantile.h"
#include "common/runtime/environment.h"

namespace roulette::chaos {
namespace {

constexpr Duration kProgramLimit = seconds(60);

struct SpawnFolder {
  std::filesystem::path path =
      runtime::temporary_folder() / ("roulette spawn's-" + std::to_string(::getpid()));
  SpawnFolder() { std::filesystem::create_directories(path); }
  SpawnFolder(const SpawnFolder&) = delete;
  SpawnFolder& operator=(const SpawnFolder&) = delete;
  ~SpawnFolder() { std::filesystem::remove_all(path); }
};

int wait_status_of(pid_t pid) {
  int status = -1;
  REQUIRE(::waitpid(pid, &status, 0) == pid);
  return status;
}

TEST_CASE("a child's isolation decides its process group, session and descriptors") {
  const int inheritable = ::open("/dev/null", O_RDONLY);
  for (const Isolation isolation : {Isolation::Supervised, Isolation::None, Isolation::Session}) {
    SpawnRequest request = like_us({"test", "-e", "/proc/self/fd/" + std::to_string(inheritable)});
    request.isolation = isolation;
    const pid_t pid = spawn(request).value().pid;
    CHECK((::getpgid(pid) == pid) == (isolation != Isolation::None));
    CHECK((::getsid(pid) == pid) == (isolation == Isolation::Session));
    CHECK((wait_status_of(pid) == 0) == (isolation != Isolation::Supervised));
  }
  ::close(inheritable);
}

TEST_CASE("a supervised child blocks no signal, and another one inherits its caller's mask") {
  const SpawnFolder folder;
  sigset_t blocked;
  sigset_t before;
  sigemptyset(&blocked);
  sigaddset(&blocked, SIGHUP);
  ::pthread_sigmask(SIG_SETMASK, &blocked, &before);
  for (const Isolation isolation : {Isolation::Supervised, Isolation::None}) {
    SpawnRequest request = like_us({"grep", "SigBlk", "/proc/self/status"});
    request.isolation = isolation;
    request.output_path = folder.path / "mask";
    CHECK(wait_status_of(spawn(request).value().pid) == 0);
    CHECK(last_error_line(request.output_path)
              .ends_with(isolation == Isolation::None ? "0000001" : "0000000"));
  }
  ::pthread_sigmask(SIG_SETMASK, &before, &blocked);
  CHECK(sigismember(&blocked, SIGTERM) == 0);
}

TEST_CASE("a child gets its death signal when the thread that started it ends") {
  SpawnRequest request = like_us({"sleep", "60"});
  request.death_signal = SIGTERM;
  pid_t pid = -1;
  std::thread([&] { pid = spawn(request).value().pid; }).join();
  CHECK(exit_in_words(wait_status_of(pid)) == "was killed by signal 15");
}

TEST_CASE("a start that fails names the step, and no shell runs a probe without #!") {
  const SpawnFolder folder;
  Spawner spawner;
  CHECK(spawner.spawn({.argv = {"/bin/true"}, .work_dir = folder.path / "none"}).error().message ==
        "/bin/true: chdir: No such file or directory");
  CHECK(program_answer({"no-such-program"}, kProgramLimit).error().message ==
        "no-such-program: No such file or directory");
  const std::filesystem::path script = folder.path / "script";
  std::ofstream(script) << "exit 0\n";
  std::filesystem::permissions(script, std::filesystem::perms::owner_all);
  CHECK(program_output({script}, kProgramLimit, Stderr::Keep).failure == "Exec format error");
  CHECK(run_into({script}, folder.path / "out").ok());
}

TEST_CASE("a program's output goes to a file or a string, with or without its errors") {
  const SpawnFolder folder;
  const std::filesystem::path out = folder.path / "out";
  const std::vector<std::string> fails{"sh", "-c", "echo why >&2; echo what; exit 3"};
  CHECK(run_into(fails, out).error().message == "why");
  CHECK(last_error_line(out) == "what");
  CHECK(run_into({"echo", "$HOME; 'a'"}, out).ok());
  CHECK(last_error_line(out) == "$HOME; 'a'");
  CHECK_FALSE(std::filesystem::exists(out.string() + ".stderr"));
  CHECK(program_output(fails, kProgramLimit, Stderr::Keep).first_line() == "why");
  const auto quiet = program_output(fails, kProgramLimit, Stderr::Discard);
  CHECK(quiet.text == "what\n");
  CHECK_FALSE(quiet.succeeded());
}

TEST_CASE("a quantile is a measured value, and a median the mean of the two in the middle") {
  CHECK(stats::quantile(std::vector<double>{}, 0.5) == 0);
  CHECK(stats::median({}) == 0);
  CHECK(stats::median({9, 1, 4}) == 4);
  CHECK(stats::median({9, 1, 4, 2}) == 3);
  for (std::size_t n = 1; n <= 300; ++n) {
    std::vector<std::size_t> ranks(n);
    std::iota(ranks.rbegin(), ranks.rend(), std::size_t{1});
    CHECK(stats::quantile(ranks, 0) == 1);
    CHECK(stats::quantile(ranks, 0.5) == (n + 1) / 2);
    CHECK(stats::quantile(ranks, 0.99) == (n * 99 + 99) / 100);
    CHECK(stats::quantile(ranks, 0.5, stats::Tie::Upper) == n / 2 + 1);
    CHECK(stats::quantile(ranks, 0.99, stats::Tie::Upper) == n * 99 / 100 + 1);
    CHECK(stats::quantile(ranks, 1, stats::Tie::Upper) == n);
  }
}

}  // namespace
}  // namespace roulette::chaos
