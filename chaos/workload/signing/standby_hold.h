// Keeps fresh requests from a standby after a fault, until it has answered a conflict.
//
// Once it has signed a higher slot, a refusal no longer shows that it knew the leader's last one.
// Invariant: a hold ends at the latest `limit` after the fault. Has no clock: the caller passes the
// time.
#pragma once

#include <optional>

#include "chaos/record/own_delay.h"
#include "chaos/workload/operation.h"
#include "common/base/time.h"

namespace roulette::chaos::workload::signing {

// Of one endpoint. It is taken for a standby if it has signed nothing since the fault before.
class StandbyHold {
 public:
  void note_fault(Instant now, Duration limit);
  // Every part is up and the signer signs, so no takeover is due.
  void end() { until_ = {}; }
  [[nodiscard]] bool holds(Instant now) const { return since_ && now < until_; }

  // Both add to `log` the time in which the endpoint might have signed, had it been asked.
  void note_conflict(Instant sent, Instant now, ReplyOutcome outcome, record::OwnDelayLog& log);
  void note_fresh(Instant sent, Instant now, ReplyOutcome outcome, record::OwnDelayLog& log);

 private:
  bool has_signed_ = false;
  std::optional<Instant> since_;  // until it answers a conflict, or a request after `until_`
  Instant failed_{};              // when the last conflict that failed was sent
  Instant until_{};
};

}  // namespace roulette::chaos::workload::signing
