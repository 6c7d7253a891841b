// When a signer gets a heartbeat: a fresh digest outside the load, which shows when an outage ends.
//
// Invariant: heartbeats are never closer than twice the signer's usual time. Once it has received
// as many of them as other requests, a fault or an outage adds only a number that grows with the
// logarithm of its length. Has no clock: the caller passes the time.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include "common/base/time.h"

namespace roulette::chaos::workload::signing {

inline constexpr Duration kHeartbeat = milliseconds(250);  // the best resolution of an outage

// What the run knows of the signer now.
struct SignerSituation {
  std::optional<Instant> unsigned_since = {};  // the first request after the latest signature
  Instant last_change = {};                    // a fault was injected, or is over
  bool unsettled = false;  // a fault lasts, or nothing that was sent since that change is signed
  bool has_quorum = true;
};

class HeartbeatPace {
 public:
  explicit HeartbeatPace(Duration outage_limit) : outage_limit_(outage_limit) {}

  // Of a request that met no fault.
  void note_signature_time(Duration took);
  [[nodiscard]] Duration usual_time() const;

  // `count` new digests were sent, other than heartbeats.
  void note_requests(std::uint64_t count, Instant now);
  void note_heartbeat(Instant now);
  // One of them never left the client, so it has cost the signer nothing.
  void note_not_sent() { ++allowance_; }

  [[nodiscard]] bool is_due(const SignerSituation& signer, Instant now) const;

 private:
  [[nodiscard]] Duration sparse_gap(const SignerSituation& signer) const;

  Duration outage_limit_;
  std::deque<Duration> times_;  // of the latest signatures
  std::int64_t allowance_ = 0;  // requests minus heartbeats
  Instant last_fresh_{};
};

}  // namespace roulette::chaos::workload::signing
