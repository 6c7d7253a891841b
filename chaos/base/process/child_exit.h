// Reaps a child of this process. Until then, no other process gets its pid or the id of its group.
#pragma once

#include <cerrno>
#include <csignal>

#include <sys/wait.h>

namespace roulette::chaos::inline base {

// Blocks, also through signals. Returns the status of waitpid(2), or -1 if there is no such child.
inline int wait_for_exit(pid_t child) {
  int status = -1;
  while (::waitpid(child, &status, 0) < 0 && errno == EINTR) continue;
  return status;
}

inline void kill_and_reap(pid_t child) {
  ::kill(child, SIGKILL);
  wait_for_exit(child);
}

// Neither blocks, and both reap a child that has exited. Both are false if there is no such child.
inline bool try_reap(pid_t child, int* status = nullptr) {
  return ::waitpid(child, status, WNOHANG) == child;
}
inline bool still_runs(pid_t child, int* status = nullptr) {
  return ::waitpid(child, status, WNOHANG) == 0;
}

// Kills the child and its process group, and returns whether the child died of that. Does not wait
// for a child that takes no signal from us because it has become another user, as under sudo.
inline bool kill_with_group(pid_t child) {
  ::kill(-child, SIGKILL);
  int status = 0;
  const bool reaped = ::waitpid(child, &status, ::kill(child, SIGKILL) == 0 ? 0 : WNOHANG) == child;
  return reaped && WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL;
}

}  // namespace roulette::chaos::inline base
