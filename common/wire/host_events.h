// What every machine hears from its host and tells it alike: signer, coordinator and ledger
// replica, live and simulated ("The host's duties", docs/internals/architecture.md).
//
// Invariant: a machine hears of a peer once its greeting fitted its certificate, and hears from it
// only what its role may send (may_send() in messages.h).
#pragma once

#include <string>
#include <variant>

#include "common/base/ids.h"
#include "common/wire/messages.h"

namespace roulette::wire {

// ---- events ----
struct PeerConnected {
  ConnectionId connection;
  ProcessName peer;
  BootId boot;
};
struct PeerLost {
  ConnectionId connection;
};
struct MessageReceived {
  ConnectionId connection;
  Message message;
};
struct ShutdownRequested {};  // finish or hand over what is in flight, begin nothing, say Drained
struct DeadlineReached {};    // the instant has come that next_deadline() named
using HostEvent =
    std::variant<PeerConnected, PeerLost, MessageReceived, ShutdownRequested, DeadlineReached>;

// ---- effects ----
struct ReadinessChanged {
  bool ready = false;
  std::string reason;  // why not: "no-ledger", "quorum-lost", "draining", ...
};
struct Drained {};  // nothing of ours is in flight: the host may close and exit 0

}  // namespace roulette::wire
