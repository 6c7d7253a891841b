// When the line before a withdrawal last moved: one coordinator's signatures, or its first sends,
// as the ledger state shows them.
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
  void moved(Instant joined, Instant now) {
    while (!moves_.empty() && moves_.back().joined >= joined) moves_.pop_back();
    moves_.push_back({joined, now});
    while (now - moves_.front().at > kOwnerPatienceMost) moves_.pop_front();  // excuses nothing
  }
  // Of one that waits since `joined`.
  [[nodiscard]] Instant still_since(Instant joined) const {
    const auto behind = std::ranges::upper_bound(moves_, joined, {}, &Move::joined);
    return behind == moves_.begin() ? joined : std::max(joined, std::prev(behind)->at);
  }

 private:
  struct Move {
    Instant joined, at;
  };
  std::deque<Move> moves_;  // both times ascend
};

}  // namespace roulette::coordinator
