// The problem that a run reports when a server has closed the connection of a held request.
//
// Invariant: stored journals have the code, so it never changes. The words after it may.
#pragma once

#include <string>

namespace roulette::chaos::record {

inline constexpr char kUndeliveredCode[] = "request-undelivered: ";

// The journal has it after "tap NAME: ". It has no "; ", which separates the problems of a run.
[[nodiscard]] inline std::string undelivered_request() {
  return std::string(kUndeliveredCode) +
         "the server closed the connection while a request was held, so it never got the request. "
         "Hold it for less time, or raise the server's timeout (bitcoind: rpcservertimeout, 30 s "
         "by default)";
}

}  // namespace roulette::chaos::record
