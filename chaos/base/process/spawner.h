// The one way to start a program: spawn(). tools/lint refuses fork, exec, popen and system outside
// this module. program_answer.h and start_apart.h are its common uses.
//
// Invariant: a child either runs the requested program with everything that the request asks for,
// or it is reaped and spawn() says which step failed. No shell reads the arguments.
#pragma once

#include <condition_variable>
#include <csignal>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include <sys/types.h>

#include "chaos/base/power/write_filter.h"
#include "common/base/result.h"

namespace roulette::chaos::inline base {

enum class Isolation : std::uint8_t {
  // Leads a process group, blocks no signal, has the default SIGPIPE, and has exactly the
  // descriptors 0, 1, 2 (and 3, its control channel).
  Supervised,
  // Inherits our process group (so Ctrl-C reaches it), signal mask and inheritable descriptors.
  None,
  Session,  // as None, but in a session of its own
};

// How argv[0] becomes a file.
enum class Lookup : std::uint8_t {
  None,
  Path,   // a name without a slash is looked up on our PATH
  Shell,  // as Path, and a script without "#!" is run by /bin/sh: see execvp(3)
};

struct UnixAccount {
  uid_t uid = 0;
  gid_t gid = 0;
  std::vector<gid_t> groups = {};  // supplementary
  bool operator==(const UnixAccount&) const = default;
};

// The defaults are those of a supervised daemon; like_us() gives the opposite ones.
struct SpawnRequest {
  std::vector<std::string> argv = {};
  std::vector<std::string> environment = {};
  std::string work_dir = {};           // empty: ours
  std::string output_path = {};        // stdout and stderr, appended; made with mode 0600
  std::optional<int> control_fd = {};  // becomes descriptor 3; stays the caller's to close
  bool watched = false;                // runs under the filter of chaos/base/power
  unsigned timer_slack_us = 0;         // how late its sleeps may end; 0: as ours
  // In place of `output_path`; they stay the caller's to close. With neither, it writes to ours.
  std::optional<int> stdout_fd = {}, stderr_fd = {};
  bool reads_our_stdin = false;      // otherwise /dev/null
  std::optional<int> stdin_fd = {};  // in place of both; stays the caller's to close
  Isolation isolation = Isolation::Supervised;
  Lookup lookup = Lookup::None;
  // Sent when the *thread* that called spawn() ends (PR_SET_PDEATHSIG); 0: it outlives us.
  int death_signal = SIGKILL;
  std::optional<std::uint64_t> file_locks_limit = {};  // soft RLIMIT_LOCKS: see start_apart.cpp
  power::WatchedCalls watched_calls = {};  // if `watched`
  std::optional<UnixAccount> account = {};  // only root can give one; nothing: ours
};

// A child as a shell would start it: with our environment and streams, and able to outlive us.
[[nodiscard]] SpawnRequest like_us(std::vector<std::string> argv);
[[nodiscard]] std::vector<std::string> own_environment();

struct Spawned {
  pid_t pid = -1;
  int pidfd = -1;     // only from a Spawner; the caller's to close
  int listener = -1;  // of a watched one: the caller's; nothing is written before somebody answers
};

// Blocks until the child has called execve or failed to (about 1 ms). Any thread. The error does
// not name the program, because only the caller knows whether its name is safe to show.
[[nodiscard]] Result<Spawned> spawn(const SpawnRequest& request);

// A fork of this process, in a session of its own, that runs `work` and exits. `work` must be
// async-signal-safe, unless this process has one thread.
[[nodiscard]] Result<pid_t> fork_apart(const std::function<void()>& work);

// Replaces this process by the file argv[0]. Returns only if that failed.
[[nodiscard]] Error become_program(const std::vector<std::string>& argv);

// Calls spawn() on a thread that lives as long as this object, so that `death_signal` does not
// depend on the caller's thread.
class Spawner {
 public:
  Spawner() = default;
  ~Spawner();  // ends the thread: what still runs is killed by the kernel
  Spawner(const Spawner&) = delete;
  Spawner& operator=(const Spawner&) = delete;

  [[nodiscard]] Result<Spawned> spawn(const SpawnRequest& request);

 private:
  void serve();

  std::mutex mutex_;
  std::condition_variable changed_;
  const SpawnRequest* request_ = nullptr;  // until it is answered
  Result<Spawned> answer_ = Spawned{};
  bool ending_ = false;
  std::thread thread_{&Spawner::serve, this};  // last: it uses the above
};

}  // namespace roulette::chaos::inline base
