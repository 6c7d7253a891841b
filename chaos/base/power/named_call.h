// The system calls that can be kill points: which one an intercepted call is, and how it is carried
// out in its caller's place so that the caller can be held after it.
//
// Invariant: carry_out() has the effect that the call itself would have had, or none.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <sys/socket.h>

#include "chaos/base/power/call_listener.h"
#include "chaos/base/power/caller.h"

namespace roulette::chaos::inline base::power {

struct NamedCall {
  std::string name;                // "fsync", "rename" or "send"
  std::vector<std::string> paths;  // the synced file; the old and the new name
  sockaddr_storage local{}, peer{};
  // Of a send over TCP: what its socket had received by then. If that has not changed since the
  // send before it, the peer has not responded in between.
  std::optional<std::uint64_t> bytes_received = {};
  std::uint16_t dialled_port = 0;  // if the connection was led from there to `peer`

  // As the program knows it.
  [[nodiscard]] std::uint16_t peer_port() const;
  // `filter`: for a send, the port of either end; else a pattern for the end of a path, as in
  // fnmatch(3). An empty one matches every call.
  [[nodiscard]] bool matches(const std::string& filter) const;
};

// 0 for an address without a port.
[[nodiscard]] std::uint16_t port_of(const sockaddr_storage& address);

// Nothing for other calls, such as a write to a file, a pipe or a socketpair(2).
[[nodiscard]] std::optional<NamedCall> name_call(const SystemCall& call, Callers& callers);

[[nodiscard]] bool syncs_or_renames(const SystemCall& call);

// Whether it changes the content of a regular file, other than the standard output or error.
[[nodiscard]] bool writes_file(const SystemCall& call, Callers& callers);

// What a send is about to send; empty for any other call, and if that cannot be read.
[[nodiscard]] std::vector<char> sent_bytes(const SystemCall& call);

// Of a call that has a name. Nothing where it had no effect here, and the caller must make it
// itself: it would fail, would send nothing, or is of a kind that cannot be reproduced.
[[nodiscard]] CallAnswer carry_out(SystemCall& call, Callers& callers);

}  // namespace roulette::chaos::inline base::power
