// See program_answer.h.
#include "chaos/base/process/program_answer.h"

#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <sstream>

#include <fcntl.h>
#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include "chaos/base/process/child_exit.h"
#include "chaos/base/process/held_process.h"
#include "chaos/base/process/spawner.h"
#include "chaos/base/text/quoted_output.h"
#include "chaos/base/text/words.h"
#include "common/runtime/clock.h"
#include "common/runtime/descriptor.h"
#include "common/runtime/environment.h"

namespace roulette::chaos::inline base {
namespace {

using runtime::Descriptor;

constexpr int kLookForExitMs = 2;
constexpr Duration kKilledExitLimit = seconds(5);

// Its exit counts, not the end of its output: a background child may keep the pipe open, and the
// program may close it and run on. Returns the limit that it exceeded, or nothing.
std::string await_exit(pid_t pid, int from, Duration limit, std::string& out, int& status) {
  const std::int64_t until_us = runtime::monotonic_us() + limit.us;
  std::array<char, 4096> buffer{};
  for (bool exited = false;;) {
    exited = exited || try_reap(pid, &status);
    pollfd ready{from, POLLIN, 0};
    const bool readable = ::poll(&ready, 1, exited ? 0 : kLookForExitMs) == 1;
    const ssize_t got = readable ? ::read(from, buffer.data(), buffer.size()) : -1;
    if (got > 0) out.append(buffer.data(), static_cast<std::size_t>(got));
    if (got == 0) from = -1;
    if (out.size() > kMaxProgramAnswer)
      return "it wrote more than " + std::to_string(kMaxProgramAnswer / 1024) + " KiB";
    if (exited && got <= 0) return "";
    if (!exited && runtime::monotonic_us() >= until_us)
      return "no answer in " + std::to_string(limit.us / 1000) + " ms";
  }
}

// A child that has not been reaped keeps its pid. False: it still runs.
bool kill_child(pid_t pid) {
  if (!still_runs(pid)) return true;
  Result<HeldProcess> root = HeldProcess::hold_unread(pid);
  if (!root || !signal_tree(std::move(root).value(), SIGKILL)) ::kill(pid, SIGKILL);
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
  std::string interpreter, argument;
  std::istringstream(line) >> interpreter >> argument;
  const bool searches = interpreter.ends_with("/env") && is_word_of(argument, "._");
  if (is_executable(interpreter) && (!searches || program_on_path(argument))) return path;
  if (is_executable(interpreter)) interpreter = argument;
  return Error{ErrorKind::Preflight,
               path + ": its interpreter " + quoted_command({interpreter}) + " was not found"};
}

Descriptor open_for_output(const std::string& path) {
  return Descriptor(::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0666));
}

}  // namespace

ProgramOutput program_output(std::vector<std::string> words, Duration limit, Stderr errors) {
  ProgramOutput out;
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return {.failure = std::strerror(errno)};
  const Descriptor from(ends[0]);
  SpawnRequest request = like_us(std::move(words));
  const Descriptor nowhere =
      errors == Stderr::Discard ? open_for_output("/dev/null") : Descriptor();
  request.stdout_fd = ends[1];
  request.stderr_fd = errors == Stderr::Discard ? nowhere.get() : ends[1];
  request.reads_our_stdin = false;
  request.lookup = Lookup::Path;
  const Result<Spawned> child = spawn(request);
  ::close(ends[1]);
  if (!child) return {.failure = child.error().message};
  out.failure = await_exit(child->pid, from.get(), limit, out.text, out.wait_status);
  if (!out.failure.empty() && !kill_child(child->pid))
    out.failure += "; process " + std::to_string(child->pid) + " could not be killed";
  return out;
}

Result<std::string> program_answer(const std::vector<std::string>& words, Duration limit) {
  const ProgramOutput out = program_output(words, limit, Stderr::Keep);
  if (out.succeeded()) return out.text;
  std::string why = out.failure.empty() ? quoted_output(out.text, 1) : out.failure;
  if (why.empty()) why = "it failed: it " + exit_in_words(out.wait_status);
  return Error{ErrorKind::Preflight, quoted_command({words[0]}) + ": " + why};
}

Status run_into(const std::vector<std::string>& words, const std::filesystem::path& file) {
  const std::string errors_file = file.string() + ".stderr";
  const Descriptor out = open_for_output(file);
  const Descriptor errors = out ? open_for_output(errors_file) : Descriptor();
  if (!errors) return Error{ErrorKind::Preflight, file.string() + ": " + std::strerror(errno)};
  SpawnRequest request = like_us(words);
  request.stdout_fd = out.get();
  request.stderr_fd = errors.get();
  const Result<Spawned> child = spawn(request);
  if (!child) return Error{ErrorKind::Preflight, words[0] + ": " + child.error().message};
  if (wait_for_exit(child->pid) != 0)
    return Error{ErrorKind::Preflight, last_error_line(errors_file)};
  ::unlink(errors_file.c_str());
  return {};
}

std::string last_error_line(const std::filesystem::path& file) {
  std::ifstream in(file);
  std::string last = "no reason given";
  for (std::string line; std::getline(in, line);) {
    if (!line.empty()) last = line;
  }
  return last;
}

std::optional<std::filesystem::path> program_on_path(const std::string& name) {
  const std::string path = runtime::environment_value("PATH").value_or("/bin:/usr/bin");
  for (const std::string& folder : split_at(path, ':')) {
    const auto candidate = std::filesystem::path(folder.empty() ? "." : folder) / name;
    if (is_executable(candidate)) return candidate;
  }
  return std::nullopt;
}

Result<std::string> find_program(const std::string& program) {
  const bool has_path = program.find('/') != std::string::npos;
  if (has_path && is_executable(program)) return with_interpreter(program);
  if (const auto found = has_path ? std::nullopt : program_on_path(program))
    return with_interpreter(*found);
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

}  // namespace roulette::chaos::inline base
