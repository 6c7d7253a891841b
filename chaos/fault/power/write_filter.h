// The seccomp filter under which a process that can lose its power runs: it shows us every call
// that changes a file or makes one durable, before the kernel carries it out.
//
// Invariant: a watched process does nothing else than an unwatched one, with the exceptions that
// keep it watchable: it stays readable for its own user (PR_SET_DUMPABLE 0 is answered with
// success and not done), io_uring and the kernel's AIO are "not there", and no file system
// supports reflinks. Needs no privileges.
#pragma once

namespace roulette::chaos {

// In the child, between fork and exec: async-signal-safe. Returns the listener, which is closed on
// exec and must have left by then (sendmsg is not watched; write is); -1 with errno if refused.
[[nodiscard]] int install_write_filter();

}  // namespace roulette::chaos
