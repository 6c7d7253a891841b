// See program_answer.h.
#include "chaos/process/program_answer.h"

#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <sstream>

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include "chaos/process/held_process.h"
#include "chaos/text/quoted_output.h"
#include "common/runtime/environment.h"

namespace roulette::system {
namespace {

constexpr int kLookForExitMs = 2;
constexpr Duration kKilledExitLimit = seconds(5);

// Its exit counts, not the end of its output: a background child may keep the pipe open, and the
// program may close it and run on. Returns the limit that it exceeded, or nothing.
std::string await_exit(pid_t pid, int from, Duration limit, std::string& out, int& status) {
  const auto until = std::chrono::steady_clock::now() + std::chrono::microseconds(limit.us);
  std::array<char, 4096> buffer{};
  for (bool exited = false;;) {
    exited = exited || ::waitpid(pid, &status, WNOHANG) == pid;
    pollfd ready{from, POLLIN, 0};
    const bool readable = ::poll(&ready, 1, exited ? 0 : kLookForExitMs) == 1;
    const ssize_t got = readable ? ::read(from, buffer.data(), buffer.size()) : -1;
    if (got > 0) out.append(buffer.data(), static_cast<std::size_t>(got));
    if (got == 0) from = -1;
    if (out.size() > kMaxProgramAnswer)
      return "it wrote more than " + std::to_string(kMaxProgramAnswer / 1024) + " KiB";
    if (exited && got <= 0) return "";
    if (!exited && std::chrono::steady_clock::now() >= until)
      return "no answer in " + std::to_string(limit.us / 1000) + " ms";
  }
}

// A child that has not been reaped keeps its pid. False: it still runs.
bool kill_child(pid_t pid) {
  if (::waitpid(pid, nullptr, WNOHANG) != 0) return true;
  Result<HeldProcess> root = HeldProcess::hold_unread(pid);
  if (!root || !strike_tree(std::move(root).value(), SIGKILL)) ::kill(pid, SIGKILL);
  std::string unread;
  int status = 0;
  return await_exit(pid, -1, kKilledExitLimit, unread, status).empty();
}

bool is_executable(const std::string& path) {
  std::error_code error;
  return std::filesystem::is_regular_file(path, error) && ::access(path.c_str(), X_OK) == 0;
}

Result<std::string> with_interpreter(const std::string& path) {
  std::array<char, 256> head{};  // what the kernel reads of a script
  std::ifstream(path, std::ios::binary).read(head.data(), head.size() - 1);
  std::string line = head.data();
  if (!line.starts_with("#!")) return path;
  line = line.substr(2, line.find('\n') - 2);
  if (line.ends_with('\r'))
    return Error{ErrorKind::Preflight, path + " has CRLF line endings: save it with LF"};
  std::string interpreter;
  std::istringstream(line) >> interpreter;
  if (is_executable(interpreter)) return path;
  return Error{ErrorKind::Preflight,
               path + ": its interpreter " + quoted_command({interpreter}) + " was not found"};
}

}  // namespace

Result<std::string> program_answer(std::vector<std::string> words, Duration limit) {
  const auto failed = [&](const std::string& why) {
    return Error{ErrorKind::Preflight, quoted_command({words[0]}) + ": " + why};
  };
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return failed(std::strerror(errno));
  posix_spawn_file_actions_t files;
  ::posix_spawn_file_actions_init(&files);
  ::posix_spawn_file_actions_addopen(&files, 0, "/dev/null", O_RDONLY, 0);
  ::posix_spawn_file_actions_adddup2(&files, ends[1], 1);
  ::posix_spawn_file_actions_adddup2(&files, ends[1], 2);
  std::vector<char*> argv;
  for (std::string& word : words) argv.push_back(word.data());
  argv.push_back(nullptr);
  pid_t pid = -1;
  const int refused = ::posix_spawnp(&pid, argv[0], &files, nullptr, argv.data(), environ);
  ::posix_spawn_file_actions_destroy(&files);
  ::close(ends[1]);
  std::string said;
  int status = 0;
  std::string why =
      refused != 0 ? std::strerror(refused) : await_exit(pid, ends[0], limit, said, status);
  if (refused == 0 && !why.empty() && !kill_child(pid))
    why += "; process " + std::to_string(pid) + " could not be killed";
  ::close(ends[0]);
  if (!why.empty()) return failed(why);
  if (WIFEXITED(status) && WEXITSTATUS(status) == 0) return said;
  const std::string last = quoted_output(said, 1, words);
  return failed(last.empty() ? "it failed: it " + exit_in_words(status) : last);
}

Result<std::string> find_program(const std::string& program) {
  const bool has_path = program.find('/') != std::string::npos;
  if (has_path && is_executable(program)) return with_interpreter(program);
  const std::string path = runtime::environment_value("PATH").value_or("/bin:/usr/bin");
  std::istringstream folders(has_path ? "" : path);
  for (std::string folder; std::getline(folders, folder, ':');) {
    const std::string candidate = (folder.empty() ? "." : folder) + "/" + program;
    if (is_executable(candidate)) return with_interpreter(candidate);
  }
  std::error_code error;
  std::string why = has_path ? "No such file or directory" : "not found on PATH";
  if (std::filesystem::exists(program, error))
    why = has_path ? "not an executable file (chmod +x)" : why + "; write ./" + program;
  else if (program.find_first_of(" $~") != std::string::npos)
    why += "; no shell is used: list each argument by itself, or write [sh, -c, '...']";
  return Error{ErrorKind::Preflight, quoted_command({program}) + ": " + why};
}

std::string exit_in_words(int wait_status) {
  return WIFEXITED(wait_status) ? "exited with status " + std::to_string(WEXITSTATUS(wait_status))
                                : "was killed by signal " + std::to_string(WTERMSIG(wait_status));
}

}  // namespace roulette::system
