// The seccomp filter under which a watched process runs: it shows us the chosen system calls before
// the kernel carries them out (call_listener.h).
//
// Invariant: a watched process does the same as an unwatched one, with the exceptions that keep it
// watchable: it stays readable for its own user (PR_SET_DUMPABLE 0 is answered with success and not
// done), io_uring and the kernel's AIO are "not there", and no file system supports reflinks. Needs
// no privileges.
#pragma once

#include <sys/socket.h>

namespace roulette::chaos::inline base::power {

// Syncs are always watched. The defaults are what a power loss needs.
struct WatchedCalls {
  bool writes = true;    // to any descriptor
  bool mappings = true;  // through which a file can be changed
  bool renames = false;
  bool sends = false;
  bool truncations = true;  // by a path: truncate(2), and opening with O_TRUNC
  bool connects = false;
};

// In the child, between fork and exec: async-signal-safe. Returns the listener, which is closed on
// exec and must have been sent away by then; -1 with errno if refused.
[[nodiscard]] int install_write_filter(WatchedCalls calls = {});

// A sendmsg(2) that the filter lets pass, for that child: nothing answers its calls yet.
ssize_t unwatched_sendmsg(int socket, const msghdr* message, int flags);

// Whether only a fatal signal interrupts a call that we have received (Linux 5.19). Otherwise a
// call that we hold, or have carried out, could be made a second time.
[[nodiscard]] bool can_hold_calls();

}  // namespace roulette::chaos::inline base::power
