// When the line before a withdrawal last moved: one coordinator's signatures, as the ledger state
// shows them.
//
// Invariant: only a withdrawal that waited at least as long counts, and there are only so many of
// those: one that its owner passes over stands still, however busy that owner is.
#pragma once

#include <algorithm>
#include <deque>
#include <iterator>

#include "common/base/time.h"
#include "coordinator/core/patience.h"

namespace roulette::coordinator {

class LineProgress {
 public:
  void was_signed(Instant planned, Instant now) {
    while (!moves_.empty() && moves_.back().planned >= planned) moves_.pop_back();
    moves_.push_back({planned, now});
    while (now - moves_.front().at > kOwnerPatienceMost) moves_.pop_front();  // excuses nothing
  }
  // Of one that waits since `planned`.
  [[nodiscard]] Instant still_since(Instant planned) const {
    const auto behind = std::ranges::upper_bound(moves_, planned, {}, &Move::planned);
    return behind == moves_.begin() ? planned : std::max(planned, std::prev(behind)->at);
  }

 private:
  struct Move {
    Instant planned, at;
  };
  std::deque<Move> moves_;  // both times ascend
};

}  // namespace roulette::coordinator
