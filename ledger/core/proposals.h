// What a replica remembers of commands on their way into the log: the part of Machine that
// proposals.cpp works on.
//
// Invariant: one proposal is in flight at a time; who waits for an answer is counted, and bounded.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "ledger/core/command_queue.h"
#include "ledger/core/signature_wait.h"

namespace roulette::ledger {

struct Proposals {
  struct InFlight {
    std::uint64_t batch = 0;
    std::size_t unapplied = 0;
    enum class Phase : std::uint8_t {
      Outstanding,
      InTheLog,
      AskingHead,
      CatchingUp
    } phase = Phase::Outstanding;
    std::uint64_t head = 0;  // CatchingUp: whatever is not applied by then is not in the log
    bool jumped = false;     // a snapshot took the place of entries that may have held it
    Instant since;
  };
  struct Gathering {  // there is a proposal to make, and it waits for more commands
    Instant since;
    Instant until;
    bool for_signature = false;  // now or before
  };

  CommandQueue queue;
  bool queue_moved = false;  // new commands or changed peers: something to forward
  std::optional<InFlight> in_flight;
  std::optional<Gathering> gathering;
  SignatureWait signature_wait;
  std::uint64_t signature_waits = 0;
  std::uint64_t next_batch = 1;
  std::uint64_t next_counter = 1;
  std::optional<wire::CommandId> genesis_proposed;
  bool end_of_run_proposed = false;
  std::map<wire::CommandId, std::vector<std::pair<ConnectionId, std::uint64_t>>> waiters;
  std::size_t waiting = 0;
  Instant propose_not_before;
  bool log_full = false;  // the store took nothing: no space
  std::uint64_t unrequested = 0;
};

}  // namespace roulette::ledger
