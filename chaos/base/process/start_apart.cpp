// See start_apart.h.
//
// A lineage is kept as the soft limit RLIMIT_LOCKS, which Linux inherits and has not enforced since
// 2.4.25 (getrlimit(2)). The usual marks are lost: daemons leave their session and close their
// descriptors, and PostgreSQL, Redis and nginx overwrite their environment with their title.
#include "chaos/base/process/start_apart.h"

#include <array>
#include <cerrno>
#include <cstring>
#include <set>

#include <fcntl.h>
#include <sys/resource.h>

#include "chaos/base/process/proc_files.h"
#include "chaos/base/text/quoted_output.h"
#include "common/runtime/descriptor.h"
#include "common/runtime/process.h"

namespace roulette::chaos::inline base {
namespace {

bool is_of(Lineage lineage, pid_t pid) {
  // The call is much cheaper than the file, but is refused for processes of other users.
  if (rlimit limit{}; ::prlimit(pid, RLIMIT_LOCKS, nullptr, &limit) == 0)
    return limit.rlim_cur == static_cast<std::uint64_t>(lineage);
  const std::string number = " " + std::to_string(static_cast<std::uint64_t>(lineage)) + " ";
  for (const std::string& line : proc_lines(proc_folder(pid) / "limits")) {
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

Result<pid_t> start_apart(std::vector<std::string> words, const std::string& log, Lineage lineage,
                          int death_signal, const StartSetting& setting) {
  const Result<Spawned> child =
      start_watched(std::move(words), log, lineage, std::nullopt, death_signal, setting);
  if (!child) return child.error();
  return child->pid;
}

Result<Spawned> start_watched(std::vector<std::string> words, const std::string& log,
                              Lineage lineage, const std::optional<power::WatchedCalls>& calls,
                              int death_signal, const StartSetting& setting) {
  const std::string name = quoted_command({words[0]});
  const runtime::Descriptor out(
      ::open(log.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644));
  if (!out) return Error{ErrorKind::Preflight, name + ": " + std::strerror(errno)};
  SpawnRequest request = like_us(std::move(words));
  request.stdout_fd = request.stderr_fd = out.get();
  request.account = setting.account;
  request.work_dir = setting.folder;
  request.environment = setting.environment;
  request.reads_our_stdin = false;
  request.isolation = Isolation::Session;
  request.death_signal = death_signal;
  if (lineage != Lineage::None) request.file_locks_limit = static_cast<std::uint64_t>(lineage);
  request.watched = calls.has_value();
  request.watched_calls = calls.value_or(power::WatchedCalls{});
  Result<Spawned> child = spawn(request);
  if (!child) return Error{ErrorKind::Preflight, name + ": " + child.error().message};
  return child;
}

std::vector<HeldProcess> roots_of(Lineage lineage) {
  std::vector<HeldProcess> out;
  if (lineage == Lineage::None) return out;
  std::set<pid_t> members;
  std::vector<ProcessFacts> found;
  for (const pid_t pid : proc_pids()) {
    const std::optional<ProcStat> stat = is_of(lineage, pid) ? proc_stat(pid) : std::nullopt;
    // Asked again, because the pid may have become another process's before its start was read.
    if (!stat || stat->state == 'Z' || !is_of(lineage, pid)) continue;
    members.insert(pid);
    found.push_back({pid, stat->parent, stat->start_ticks, 0, {}, {}});
  }
  for (const ProcessFacts& process : found) {
    if (members.contains(process.parent)) continue;
    Result<HeldProcess> held = HeldProcess::hold_unread(process.pid);
    if (held && held->facts().same_as(process)) out.push_back(std::move(held).value());
  }
  return out;
}

}  // namespace roulette::chaos::inline base
