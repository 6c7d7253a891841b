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

}  // namespace roulette::chaos::inline base
