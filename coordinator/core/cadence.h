// How often a coordinator speaks when it has nothing to say, and how long it takes silence for
// nothing: by default the bounds of limits.h.
//
// Invariant: a silence is at least two intervals, or every peer would be presumed dead between two
// of its beats (asserted of the defaults, which the live host takes). The simulator draws slower
// ones, both by one factor: where idle virtual time costs as much as busy.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "common/base/rest.h"
#include "common/wire/limits.h"
#include "coordinator/core/limits.h"

namespace roulette::coordinator {

struct Cadence {
  Duration heartbeat = limits::kHeartbeat;  // to the other coordinators
  Duration peer_silent = limits::kPeerSilent;
  Duration signer_ping = limits::kSignerPing;
  Duration signer_silent = limits::kSignerSilent;
  Duration news_wait{};  // see kNewsWait; 0: it does not wait
  Duration round_trip{};  // the longest between sites

  // What the distance adds to a command: the way to the replica and back, the commit in flight and
  // its own (two round trips each, through an etcd follower), and one round trip to spare.
  [[nodiscard]] constexpr Duration command_travel() const { return round_trip * 6; }
};
// That the node has a transaction is news on which no payment depends. Unless a client of this
// coordinator already waits for it, it waits so long for another command, whose commit it shares
// instead of standing in its way.
inline constexpr Duration kNewsWait = milliseconds(25);
// With many signers each is asked less often, so that pings stay a small part of the work, and may
// be silent longer: answers of a hundred queue for one coordinator.
constexpr Cadence live_cadence(std::size_t signers, Duration round_trip = {}) {
  Cadence cadence;
  cadence.round_trip = round_trip;
  cadence.news_wait = kNewsWait;
  cadence.signer_ping = std::clamp(milliseconds(2) * static_cast<std::int64_t>(signers),
                                   limits::kSignerPing, limits::kSignerPing * 2);
  cadence.signer_silent = limits::kSignerSilent + (cadence.signer_ping - limits::kSignerPing) * 3;
  return cadence;
}
static_assert(live_cadence(50).signer_ping == limits::kSignerPing);
static_assert(live_cadence(50).signer_silent == limits::kSignerSilent);
// A loss of the quorum is known 1 s after it (docs/cluster/invariants.md, safe-refusal).
static_assert(live_cadence(128).signer_silent + live_cadence(128).signer_ping < seconds(1));
static_assert(limits::kSignerSilent + limits::kRestingBeat * 2 < seconds(1));

// With no withdrawal on its way and all blocks told, only the next block is news of the node. A
// longer gap between two steps than a peer's silence means that we stood still.
inline constexpr Duration kIdleChainPoll = limits::kChainPoll * 2;
static_assert(kIdleChainPoll < limits::kPeerSilent);

static_assert(2 * limits::kHeartbeat.us <= limits::kPeerSilent.us);
static_assert(2 * limits::kSignerPing.us <= limits::kSignerSilent.us);
static_assert(2 * limits::kLedgerHeartbeat.us <= limits::kLedgerPeerSilent.us);

}  // namespace roulette::coordinator
