// Keeps fresh requests from a standby after a fault, until it has answered a conflict.
//
// Once it has signed a higher slot, a refusal no longer shows that it knew the leader's last one.
// Invariant: a hold ends at the latest `limit` after the fault, after its victim was gone, after
// the endpoint last failed a conflict, or after the slow conflict was sent. Has no clock: the
// caller passes the time.
#pragma once

#include <optional>

#include "chaos/record/own_delay.h"
#include "chaos/workload/operation.h"
#include "common/base/time.h"

namespace roulette::chaos::workload::signing {

// Makes a gap in the load for a fault. A request that is in flight at the fault may reach the
// standby before any conflict.
class GapHold {
 public:
  // A fault is due, and such a request is in flight. False once it has waited for `limit`.
  [[nodiscard]] bool delays_fault(Instant now, Duration limit, record::OwnDelayLog& log);
  // For a fresh request.
  [[nodiscard]] bool keeps_back(Instant now);
  // The fault is injected. Adds to `log` the time since the first request that was kept back.
  void end(Instant now, record::OwnDelayLog& log);

 private:
  std::optional<Instant> until_, since_;
};

// Of one endpoint, which may be a standby's or lead to one.
class StandbyHold {
 public:
  void note_fault(Instant now, Duration limit);
  // The victim is still stopping, and may be the one that answers a conflict.
  void ignore_conflicts_until(Instant until) { counts_from_ = until; }
  // The victim is gone: only a conflict that is sent from now on ends the hold.
  void note_gone(Instant now, Duration limit);
  // Since the last fault.
  [[nodiscard]] bool has_signed() const { return has_signed_; }
  // No takeover is due there any more.
  void end() { until_ = {}; }
  [[nodiscard]] bool holds(Instant now) const { return since_ && now < until_; }
  // For a fresh request that nothing else keeps back. The first one after a hold goes alone:
  // the refusal of one that was overtaken would look like a standby's refusal of everything.
  [[nodiscard]] bool keeps_apart(Instant now);

  // Both add to `log` the time in which the endpoint might have signed, had it been asked.
  void note_conflict(Instant sent, Instant now, ReplyOutcome outcome, record::OwnDelayLog& log);
  void note_fresh(Instant sent, Instant now, ReplyOutcome outcome, record::OwnDelayLog& log);

 private:
  bool has_signed_ = false;
  std::optional<Instant> since_;  // until it answers a conflict, or a request after `until_`
  Instant accounted_{};           // until then the hold is logged, or conflicts failed
  Instant until_{}, counts_from_{};
  bool is_next_alone_ = false;
  Instant alone_until_{};
};

// Of one endpoint that was out of reach. It may take the lead back without the slots that were
// signed meanwhile, so a fresh request must not pass the conflict that it is working on.
class ReturnHold {
 public:
  void enable(Duration limit) { limit_ = limit; }
  // For a fresh request, while a conflict is in flight.
  [[nodiscard]] bool keeps_back(Instant now);
  void note_request_passed() { since_.reset(); }
  // Adds to `log` the time in which the endpoint might have signed, had it been asked.
  void note_conflict(Instant now, const Result<Answer>& answer, record::OwnDelayLog& log);

 private:
  Duration limit_{};
  std::optional<Instant> since_;  // the first request that was kept back for this conflict
  Instant until_{};
};

// Of an endpoint behind which the lead may change at any time. A member that has just taken
// over may be slow once, so a fresh request must not pass a conflict that takes unusually long.
class SlowConflictHold {
 public:
  // A conflict that ends within `prompt` shows that the next one need not take longer.
  void enable(Duration limit, Duration prompt);
  void note_sent(Instant now);
  // The conflict that is awaited is slow because of a fault.
  void end() { until_ = {}; }
  [[nodiscard]] bool holds(Instant now) const { return now < until_; }
  // For a fresh request.
  [[nodiscard]] bool keeps_back(Instant now);
  // Adds to `log` the time in which the endpoint might have signed, had it been asked.
  void note_conflict(Instant sent, Instant now, ReplyOutcome outcome, record::OwnDelayLog& log);

 private:
  Duration limit_{}, prompt_{};
  bool was_prompt_ = false;
  Instant sent_{}, until_{};      // of the conflict that is awaited
  std::optional<Instant> since_;  // the first request that was kept back for it
};

}  // namespace roulette::chaos::workload::signing
