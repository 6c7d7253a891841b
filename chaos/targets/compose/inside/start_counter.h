// In the agent: numbers the starts of one container, for ContainerState::starts. It reads no clock.
//
// Invariant: it skips a number if the container may have had a process since its last known one.
// The run then does not claim that it was down in between (uptimes.h).
#pragma once

#include <cstdint>
#include <utility>

#include "common/base/time.h"

namespace roulette::chaos::targets::compose {

class StartCounter {
 public:
  // One search for the container's next process.
  struct Search {
    Instant began, ended;
    bool is_down = true;  // it has no known process
    bool has_found = false;
    bool is_being_replaced = false;
  };

  // True if the process that was found is to be followed. During a replacement it is not: the
  // restart policy may start the container before the engine has stopped it for good.
  [[nodiscard]] bool note_search(const Search& search) {
    if (search.has_found && !search.is_being_replaced) return true;
    if (search.is_down && (search.has_found || is_overdue(search.ended))) note_missed_start();
    searched_at_ = search.began;
    return false;
  }

  void note_missed_start() { may_have_missed_start_ = true; }

  // Returns the number of this start. A search cannot find a process that shares its pids, and the
  // children of the last such process may have outlived it.
  [[nodiscard]] std::uint64_t note_start(Instant now, bool can_search_find_it) {
    if (is_overdue(now) || !can_search_find_it) note_missed_start();
    starts_ += std::exchange(may_have_missed_start_, false) ? 2U : 1U;
    return starts_;
  }

 private:
  // Between two searches. No container is assumed to start, do its work and end within this time.
  static constexpr Duration kLongestUnwatched = milliseconds(500);

  [[nodiscard]] bool is_overdue(Instant now) const {
    return now - searched_at_ > kLongestUnwatched;
  }

  Instant searched_at_;
  std::uint64_t starts_ = 0;
  bool may_have_missed_start_ = false;  // since its last known process
};

}  // namespace roulette::chaos::targets::compose
