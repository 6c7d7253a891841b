// For how long the load goes on after the last fault of a sequence.
//
// The faults of a sequence follow each other within `outage_limit`, in which a system may fail. So
// only this time shows one that goes on failing a part of its requests. Invariant: it ends early
// only if the time that the judge then counts for `service-recovers`, the later half, has several
// requests and no failure. Has no clock: the caller passes the time.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include "common/base/time.h"

namespace roulette::chaos::workload {

class RecoveryWatch {
 public:
  explicit RecoveryWatch(Duration outage_limit) : outage_limit_(outage_limit) {}

  // A fault has been injected, or is over.
  void note_change(Instant now);
  void note_ended(Instant sent, bool succeeded);
  [[nodiscard]] bool needs_requests(Instant now) const;

 private:
  [[nodiscard]] bool lacks_sample(Duration watched) const;

  Duration outage_limit_;
  Instant changed_{};
  // Of the requests that were sent since then and have ended:
  std::uint64_t ended_ = 0, ended_after_limit_ = 0;
  std::optional<Duration> last_failure_;  // when it was sent
  std::deque<Duration> latest_;           // when the last few were sent
};

}  // namespace roulette::chaos::workload
