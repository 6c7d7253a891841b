// Holds another program's process by a pidfd, so that a signal cannot reach a different process.
//
// Invariant: the pidfd is opened first, and the process's facts are read afterwards while it still
// runs, so a reused pid is never mistaken for it. Never held: pid 0 and 1, this process, its
// ancestors, kernel threads, and a process that has ended.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <sys/types.h>

#include "common/base/result.h"
#include "common/runtime/descriptor.h"

namespace roulette::chaos::inline base {

struct ProcessFacts {
  pid_t pid = 0, parent = 0;
  std::uint64_t start_ticks = 0;  // since boot: with the pid, one process for ever
  std::uint32_t uid = 0;
  std::string executable, cgroup;
  [[nodiscard]] bool same_as(const ProcessFacts& other) const {
    return pid == other.pid && start_ticks == other.start_ticks;
  }
};

class HeldProcess {
 public:
  // Refused, with the reason, if this tool may not signal it; Preflight if it does not exist.
  [[nodiscard]] static Result<HeldProcess> hold(pid_t pid);
  // The same without `executable`, which a process may hide (prctl(2), PR_SET_DUMPABLE).
  [[nodiscard]] static Result<HeldProcess> hold_unread(pid_t pid);

  [[nodiscard]] const ProcessFacts& facts() const { return facts_; }
  [[nodiscard]] int pidfd() const { return pidfd_.get(); }
  // Proof of its death: the kernel says so of this very process.
  [[nodiscard]] bool gone() const;
  [[nodiscard]] Status signal(int number) const;
  // By SIGSTOP: it runs no instruction before SIGCONT.
  [[nodiscard]] bool stopped() const;

 private:
  explicit HeldProcess(int pidfd) : pidfd_(pidfd) {}
  runtime::Descriptor pidfd_;
  ProcessFacts facts_;
};

// This process, so that others can check whether it still runs.
[[nodiscard]] Result<ProcessFacts> own_facts();

// Pid, parent and start time of every living process, as /proc lists them now.
[[nodiscard]] std::vector<ProcessFacts> list_processes();
// Those whose parent is one of these. It reads no other process where the kernel lists children.
[[nodiscard]] std::vector<ProcessFacts> list_children(const std::set<pid_t>& parents);

// The number alone, with or without one line end.
[[nodiscard]] Result<pid_t> parse_pid(std::string_view text);
// The number on the first line of a pid file. It may be padded with spaces (Postfix) and followed
// by other lines (PostgreSQL, sendmail), but not by another pid.
[[nodiscard]] Result<pid_t> pid_in_file(std::string_view text);

// The process that a pid file names. Refused where it runs another executable than `executable`, or
// began after the file was written: then the file is a dead one's, and the number somebody else's.
[[nodiscard]] Result<HeldProcess> find_by_pid_file(const std::string& path,
                                                   const std::string& executable);

// A process with all that it started, and what those started, the root first. Stopped: nobody in
// the tree can start another one. If one of them cannot be stopped, all go on and it is an error.
[[nodiscard]] Result<std::vector<HeldProcess>> stop_tree(HeldProcess root);
// Whether every thread of a tree that was sent SIGSTOP has stopped. A thread that has just started
// a program by vfork(2) cannot stop before its child continues, and runs nothing until then.
[[nodiscard]] bool is_tree_stopped(const std::vector<HeldProcess>& tree);
// SIGKILL or SIGTERM for all of them; who can heed SIGTERM does so at once.
[[nodiscard]] Result<std::vector<HeldProcess>> signal_tree(HeldProcess root, int signal);
void continue_tree(HeldProcess root);

}  // namespace roulette::chaos::inline base
