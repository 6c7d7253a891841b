// The TCP sockets of the calling thread's network namespace, as sock_diag(7) reports them.
//
// Invariant: it only reads. An empty optional means that the kernel does not say, because it lacks
// the interface or this process may not use it; /proc/net/tcp has the same facts, at a higher cost.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include <netinet/in.h>

#include "chaos/base/process/proc_files.h"

namespace roulette::chaos::inline base {

// Those that a process has open.
[[nodiscard]] std::optional<std::vector<TcpSocket>> diagnose_tcp_sockets();
// The inode of this end of a connection; 0: no process has it open.
[[nodiscard]] std::optional<std::uint64_t> inode_of_connection(const sockaddr_in& local,
                                                               const sockaddr_in& remote);

}  // namespace roulette::chaos::inline base
