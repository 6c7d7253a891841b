// Which of the running programs are probably the user's payout service, or the members of a signer.
//
// Invariants: a known database, cache, queue, proxy or node is never chosen. Every guess has its
// reason, which quotes nothing of a command line. Where nothing speaks for one of several programs,
// there is no guess.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "chaos/cli/discover/running_here.h"

namespace roulette::chaos::cli {

struct ServiceGuess {
  const RunningProcess* process = nullptr;
  std::string reason;  // "it is connected to the node"
};

// "a database", or "probably a database, by its port"; empty if it may be the user's own program.
[[nodiscard]] std::string infrastructure_of(const RunningProcess& process);

// First the one that most probably takes the requests. `node_port`: of the node's RPC server.
[[nodiscard]] std::vector<ServiceGuess> guess_payout_service(const RunningHere& here,
                                                             std::uint16_t node_port);
[[nodiscard]] std::vector<ServiceGuess> guess_signers(const RunningHere& here);

}  // namespace roulette::chaos::cli
