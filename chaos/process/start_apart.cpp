// See start_apart.h.
//
// A lineage is kept as the soft limit RLIMIT_LOCKS, which Linux inherits and has not enforced since
// 2.4.25 (getrlimit(2)). The usual marks are lost: daemons leave their session and close their
// descriptors, and PostgreSQL, Redis and nginx overwrite their environment with their title.
#include "chaos/process/start_apart.h"

#include <array>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <set>

#include <fcntl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "chaos/text/quoted_output.h"
#include "common/runtime/process.h"

namespace roulette::system {
namespace {

// Between fork and exec: no allocation, no lock.
[[noreturn]] void become(char* const* argv, const char* log, Lineage lineage, int report) {
  rlimit locks{};
  if (lineage != Lineage::None && ::getrlimit(RLIMIT_LOCKS, &locks) == 0) {
    locks.rlim_cur = static_cast<rlim_t>(lineage);
    ::setrlimit(RLIMIT_LOCKS, &locks);  // fails under a hard limit: roots_of() then finds none
  }
  const int in = ::open("/dev/null", O_RDONLY | O_CLOEXEC);
  const int out = ::open(log, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
  if (in >= 0 && out >= 0 && ::setsid() >= 0 && ::dup2(in, 0) >= 0 && ::dup2(out, 1) >= 0 &&
      ::dup2(out, 2) >= 0)
    ::execvp(argv[0], argv);
  const int error = errno;
  ::_exit(::write(report, &error, sizeof error) < 0 ? 126 : 127);
}

bool is_of(Lineage lineage, pid_t pid) {
  const std::string number = " " + std::to_string(static_cast<std::uint64_t>(lineage)) + " ";
  std::ifstream limits("/proc/" + std::to_string(pid) + "/limits");
  for (std::string line; std::getline(limits, line);) {
    if (line.starts_with("Max file locks")) return line.find(number) != std::string::npos;
  }
  return false;
}

}  // namespace

Lineage new_lineage() {
  std::array<std::uint8_t, 7> drawn{};
  runtime::KernelEntropy().fill(drawn);
  std::uint64_t number = 1;
  for (const std::uint8_t byte : drawn) number = number << 8 | byte;
  return Lineage{number};
}

Result<pid_t> start_apart(std::vector<std::string> words, const std::string& log, Lineage lineage) {
  const auto failed = [&](int error) {
    return Error{ErrorKind::Preflight, quoted_command({words[0]}) + ": " + std::strerror(error)};
  };
  std::vector<char*> argv;
  for (std::string& word : words) argv.push_back(word.data());
  argv.push_back(nullptr);
  std::array<int, 2> report{};
  if (::pipe2(report.data(), O_CLOEXEC) != 0) return failed(errno);
  const pid_t pid = ::fork();
  if (pid == 0) become(argv.data(), log.c_str(), lineage, report[1]);
  int error = pid < 0 ? errno : 0;
  ::close(report[1]);
  // A successful exec closes the pipe unwritten.
  while (::read(report[0], &error, sizeof error) < 0 && errno == EINTR) {
  }
  ::close(report[0]);
  if (error == 0) return pid;
  if (pid > 0) ::waitpid(pid, nullptr, 0);
  return failed(error);
}

std::vector<HeldProcess> roots_of(Lineage lineage) {
  std::vector<HeldProcess> out;
  if (lineage == Lineage::None) return out;
  std::set<pid_t> members;
  const std::vector<ProcessFacts> all = list_processes();
  for (const ProcessFacts& process : all) {
    if (is_of(lineage, process.pid)) members.insert(process.pid);
  }
  for (const ProcessFacts& process : all) {
    if (!members.contains(process.pid) || members.contains(process.parent)) continue;
    Result<HeldProcess> held = HeldProcess::hold_unread(process.pid);
    if (held && held->facts().same_as(process)) out.push_back(std::move(held).value());
  }
  return out;
}

}  // namespace roulette::system
