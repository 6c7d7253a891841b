// Processes held by pidfd: see held_process.h.
#include "chaos/base/process/held_process.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <set>
#include <thread>
#include <utility>

#include <poll.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "chaos/base/process/proc_files.h"
#include "common/base/whole_number.h"
#include "common/runtime/clock.h"

namespace roulette::chaos::inline base {
namespace {

namespace fs = std::filesystem;

constexpr std::uint64_t kKernelThread = 0x00200000;  // PF_KTHREAD of the kernel's sched.h
constexpr int kMaxAncestors = 1024;
constexpr std::size_t kMaxTree = 4096;
constexpr std::int64_t kTimeToStopUs = 20'000;
constexpr std::size_t kPidFileHeadBytes = 4096;
constexpr double kClockSlackS = 0.1;  // a file's time is that of the kernel's last tick

Error refused(const std::string& what) {
  return {ErrorKind::Refused, what};
}
Error missing(const std::string& what) {
  return {ErrorKind::Preflight, what};
}

// As in `stat` of /proc: 'T' is stopped, 'Z' a zombie; 'X' also where the process is gone.
char state_of(pid_t pid) {
  const std::optional<ProcStat> stat = proc_stat(pid);
  return stat ? stat->state : 'X';
}

bool is_ancestor(pid_t pid) {
  pid_t at = ::getpid();
  for (int i = 0; i < kMaxAncestors && at > 0; ++i) {
    if (at == pid) return true;
    at = proc_stat(at).value_or(ProcStat{}).parent;
  }
  return false;
}

std::string_view trimmed(std::string_view text) {
  constexpr std::string_view kBlank(" \t\r\n\0", 5);
  text.remove_prefix(std::min(text.find_first_not_of(kBlank), text.size()));
  return text.substr(0, text.find_last_not_of(kBlank) + 1);
}

void add_if_alive(pid_t pid, std::vector<ProcessFacts>& out) {
  const std::optional<ProcStat> stat = proc_stat(pid);
  if (pid > 1 && stat && stat->state != 'Z')
    out.push_back({pid, stat->parent, stat->start_ticks, 0, {}, {}});
}

// A fork that has begun is completed first. A thread that waits in the kernel may never stop.
void give_time_to_stop(const std::vector<HeldProcess>& tree) {
  const std::int64_t until_us = runtime::monotonic_us() + kTimeToStopUs;
  while (!is_tree_stopped(tree) && runtime::monotonic_us() < until_us)
    std::this_thread::sleep_for(std::chrono::microseconds(200));
}

// Adds the descendants of tree[0], and signals each when it is found.
Status signal_descendants(std::vector<HeldProcess>& tree, int signal) {
  std::set<pid_t> in_tree{tree.front().facts().pid};
  Status first;
  // A stop takes a moment to arrive, so the last look is a second one that finds nobody new.
  for (int quiet = 0; quiet < 2; ++quiet) {
    if (quiet == 1 && signal == SIGSTOP) give_time_to_stop(tree);
    for (const ProcessFacts& one : list_children(in_tree)) {
      if (in_tree.contains(one.pid)) continue;
      if (tree.size() >= kMaxTree)
        return refused("it has more than " + std::to_string(kMaxTree) + " processes");
      Result<HeldProcess> child = HeldProcess::hold_unread(one.pid);
      if (child && !in_tree.contains(child->facts().parent)) continue;
      const Status sent = child ? child->signal(signal) : child.error();
      if (!sent && first && sent.error().kind == ErrorKind::Refused) first = sent;
      if (!sent) continue;
      in_tree.insert(one.pid);
      tree.push_back(std::move(child).value());
      quiet = -1;
    }
  }
  return first;
}

// The kernel gives a signal to a process's first thread. That thread cannot take it while it waits
// in vfork(2) for a child that is now stopped, so the other threads would keep running. SIGCONT
// withdraws the signal, and the kernel gives the next one to another thread.
Status stop_other_threads(const std::vector<HeldProcess>& tree) {
  for (const HeldProcess& held : tree) {
    const pid_t pid = held.facts().pid;
    const auto is_child = [pid](const HeldProcess& one) { return one.facts().parent == pid; };
    if (state_of(pid) != 'D' || std::ranges::none_of(tree, is_child)) continue;
    const std::vector<pid_t> threads = proc_pids(proc_folder(pid) / "task");
    const auto is_stopped = [](pid_t thread) { return state_of(thread) == 'T'; };
    if (threads.size() < 2 || std::ranges::any_of(threads, is_stopped)) continue;
    for (const int number : {SIGCONT, SIGSTOP})
      if (Status sent = held.signal(number); !sent && !held.gone()) return sent;
  }
  return {};
}

Result<std::string> head_of_pid_file(const std::string& path) {
  struct stat file {};
  if (::stat(path.c_str(), &file) != 0) return missing(std::strerror(errno));
  if (!S_ISREG(file.st_mode)) return missing("it is not a regular file");  // a FIFO would block
  std::ifstream in(path, std::ios::binary);
  if (!in) return missing(std::strerror(errno));
  std::array<char, kPidFileHeadBytes> text{};
  in.read(text.data(), text.size());
  return std::string(text.data(), static_cast<std::size_t>(in.gcount()));
}

}  // namespace

Result<HeldProcess> HeldProcess::hold_unread(pid_t pid) {
  const std::string name = "process " + std::to_string(pid);
  if (pid <= 1) return refused(name + " is never signalled");
  const int pidfd = static_cast<int>(::syscall(SYS_pidfd_open, pid, 0));
  if (pidfd < 0 && (errno == EMFILE || errno == ENFILE))
    return refused(name + ": too many open files; raise the limit (ulimit -n)");
  if (pidfd < 0) return missing(name + ": " + std::strerror(errno));
  HeldProcess held(pidfd);
  const ProcStat stat = proc_stat(pid).value_or(ProcStat{'X'});
  if (stat.state == 'Z' || stat.state == 'X') return missing(name + " has ended");
  if ((stat.flags & kKernelThread) != 0) return refused(name + " is the kernel's");
  if (is_ancestor(pid)) return refused(name + " is this program, or started it");
  struct stat owner {};
  if (::stat(proc_folder(pid).c_str(), &owner) != 0) return missing(name + " has ended");
  const std::vector<std::string> groups = proc_lines(proc_folder(pid) / "cgroup");
  const std::string cgroup = groups.empty() ? "" : groups.front();
  held.facts_ = {pid, stat.parent, stat.start_ticks, owner.st_uid, {}, cgroup};
  // Alive still: what was read is this process's, and nobody's who got its number later.
  if (held.gone()) return missing(name + " has ended");
  return held;
}

Result<HeldProcess> HeldProcess::hold(pid_t pid) {
  Result<HeldProcess> held = hold_unread(pid);
  if (!held) return held;
  const std::string name = "process " + std::to_string(pid);
  std::error_code error;
  held->facts_.executable = fs::read_symlink(proc_folder(pid) / "exe", error).string();
  if (held->gone() || error == std::errc::no_such_file_or_directory)
    return missing(name + " has ended");
  if (!error) return held;
  return missing(name + ": its executable cannot be read (" + error.message() +
                 "): run this as its user, or as root");
}

bool HeldProcess::gone() const {
  pollfd ended{pidfd_.get(), POLLIN, 0};
  return ::poll(&ended, 1, 0) == 1;
}

Status HeldProcess::signal(int number) const {
  if (::syscall(SYS_pidfd_send_signal, pidfd_.get(), number, nullptr, 0) == 0) return {};
  return Error{errno == ESRCH ? ErrorKind::Preflight : ErrorKind::Refused,
               "signal " + std::to_string(number) + " to process " + std::to_string(facts_.pid) +
                   ": " + std::strerror(errno)};
}

bool HeldProcess::stopped() const {
  return state_of(facts_.pid) == 'T' && !gone();
}

Result<ProcessFacts> own_facts() {
  const std::optional<ProcStat> stat = proc_stat(::getpid());
  if (!stat) return missing("/proc/self/stat cannot be read");
  return ProcessFacts{::getpid(), stat->parent, stat->start_ticks, ::getuid(), {}, {}};
}

Result<pid_t> parse_pid(std::string_view text) {
  if (text.ends_with('\n')) text.remove_suffix(1);
  const bool digits =
      !text.empty() && text.front() != '0' &&
      std::all_of(text.begin(), text.end(), [](char c) { return c >= '0' && c <= '9'; });
  const auto pid = read_whole_number<pid_t>(text, 2);
  if (digits && pid) return *pid;
  return missing(text.empty() ? "it is empty" : "it does not hold a pid");
}

std::vector<ProcessFacts> list_processes() {
  std::vector<ProcessFacts> out;
  for (const pid_t pid : proc_pids()) add_if_alive(pid, out);
  return out;
}

std::vector<ProcessFacts> list_children(const std::set<pid_t>& parents) {
  std::vector<ProcessFacts> out;
  if (::access("/proc/thread-self/children", R_OK) != 0) {  // needs CONFIG_PROC_CHILDREN
    out = list_processes();
  } else {
    for (const pid_t parent : parents) {
      const fs::path threads = proc_folder(parent) / "task";
      for (const pid_t thread : proc_pids(threads)) {
        std::ifstream children(threads / std::to_string(thread) / "children");
        for (pid_t child = 0; children >> child;) add_if_alive(child, out);
      }
    }
  }
  std::erase_if(out, [&](const ProcessFacts& one) { return !parents.contains(one.parent); });
  return out;
}

Result<pid_t> pid_in_file(std::string_view text) {
  if (text.starts_with("\xEF\xBB\xBF")) text.remove_prefix(3);
  text = trimmed(text);
  const std::size_t end = std::min(text.find('\n'), text.size());
  const std::string_view first = trimmed(text.substr(0, end)), rest = trimmed(text.substr(end));
  if (first == "1")
    return missing("it holds pid 1, as a container's main process writes it: use `container:`");
  if (parse_pid(trimmed(rest.substr(0, rest.find('\n')))))
    return missing("it holds several pids: name the pid file of their parent process");
  return parse_pid(first);
}

Result<HeldProcess> find_by_pid_file(const std::string& path, const std::string& executable) {
  const Result<std::string> text = head_of_pid_file(path);
  const Result<pid_t> pid = text ? pid_in_file(*text) : text.error();
  if (!pid) return pid.error().with_context(path);
  Result<HeldProcess> held = HeldProcess::hold(*pid);
  if (!held && ::kill(*pid, 0) != 0 && errno == ESRCH)
    return missing(path + ": stale pid file: process " + std::to_string(*pid) + " does not exist");
  if (!held) return held.error().with_context(path);
  const ProcessFacts& facts = held->facts();
  std::error_code error;
  const fs::path wanted = fs::canonical(executable, error);
  if (error) return missing(executable + ": " + error.message());
  // proc(5): a program that was upgraded while it runs.
  if (facts.executable != wanted && facts.executable != wanted.string() + " (deleted)") {
    return refused(path + ": process " + std::to_string(facts.pid) + " runs " + facts.executable +
                   ", not " + wanted.string());
  }
  struct stat file {};
  if (::stat(path.c_str(), &file) != 0) return missing(path + ": " + std::strerror(errno));
  const double written =
      static_cast<double>(file.st_mtim.tv_sec) + static_cast<double>(file.st_mtim.tv_nsec) / 1e9;
  const double began =
      static_cast<double>(runtime::clock_us(CLOCK_REALTIME) - runtime::clock_us(CLOCK_BOOTTIME)) /
          1e6 +
      static_cast<double>(facts.start_ticks) / static_cast<double>(::sysconf(_SC_CLK_TCK));
  if (began > written + kClockSlackS) {
    return refused(path + ": stale pid file: pid " + std::to_string(facts.pid) +
                   " now belongs to another process, which began after the file was written");
  }
  return held;
}

Result<std::vector<HeldProcess>> stop_tree(HeldProcess root) {
  if (const Status sent = root.signal(SIGSTOP); !sent) return sent.error();
  std::vector<HeldProcess> tree;
  tree.push_back(std::move(root));
  Status stopped = signal_descendants(tree, SIGSTOP);
  if (stopped) stopped = stop_other_threads(tree);
  if (stopped) return tree;
  for (const HeldProcess& held : tree) static_cast<void>(held.signal(SIGCONT));
  return stopped.error();
}

bool is_tree_stopped(const std::vector<HeldProcess>& tree) {
  const auto has_stopped_child = [&tree](const HeldProcess& held) {
    return std::any_of(tree.begin(), tree.end(), [&held](const HeldProcess& child) {
      return child.facts().parent == held.facts().pid && child.stopped();
    });
  };
  return std::all_of(tree.begin(), tree.end(), [&](const HeldProcess& held) {
    const auto is_still = [&](pid_t thread) {
      const char state = state_of(thread);
      return state == 'T' || state == 'Z' || state == 'X' ||
             (state == 'D' && has_stopped_child(held));
    };
    const pid_t pid = held.facts().pid;
    return (is_still(pid) && std::ranges::all_of(proc_pids(proc_folder(pid) / "task"), is_still)) ||
           held.gone();
  });
}

Result<std::vector<HeldProcess>> signal_tree(HeldProcess root, int signal) {
  Result<std::vector<HeldProcess>> tree = stop_tree(std::move(root));
  if (!tree) return tree;
  Status first;
  for (const HeldProcess& held : *tree) {
    const Status signalled = held.signal(signal);
    if (first && !signalled && !held.gone()) first = signalled;
  }
  // Nobody stays stopped, whatever became of the signal.
  for (const HeldProcess& held : *tree) {
    if (signal != SIGKILL) static_cast<void>(held.signal(SIGCONT));
  }
  if (!first) return first.error();
  return tree;
}

void continue_tree(HeldProcess root) {
  if (!root.signal(SIGCONT)) return;
  std::vector<HeldProcess> tree;
  tree.push_back(std::move(root));
  static_cast<void>(signal_descendants(tree, SIGCONT));
}

}  // namespace roulette::chaos::inline base
