// The steps of an operation as calls, and the calls at which it changes hands. A call is a request
// with its answer, or both sides of a system call.
//
// Invariant: every step is in exactly one call, and the calls are in the order of their beginnings.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "chaos/explore/observe/observation.h"

namespace roulette::chaos::explore {

struct ObservedExchange {
  Step* before = nullptr;   // null: an answer that the server sends by itself, or to a poll
  Step* after = nullptr;    // null: a request without an answer
  std::size_t effects = 0;  // how many irreversible calls came before it

  [[nodiscard]] Step& first() const { return before != nullptr ? *before : *after; }
  [[nodiscard]] Step& last() const { return after != nullptr ? *after : *before; }
  [[nodiscard]] bool is_write() const {
    return changes_state(first().access) || changes_state(last().access);
  }
  [[nodiscard]] bool is_effect() const { return first().irreversible || last().irreversible; }
  [[nodiscard]] bool carries() const { return first().carries || last().carries; }
};

// `steps` are in their order.
[[nodiscard]] std::vector<ObservedExchange> exchanges_of(const std::vector<Step*>& steps);

// Marks the calls at which an operation is accepted, queued, taken, signed or recorded. Returns the
// indexes of those that decide whether it is carried out once: its acceptance, and the writes next
// to an irreversible call.
[[nodiscard]] std::vector<std::size_t> mark_hand_overs(const std::vector<ObservedExchange>& calls,
                                                       std::uint32_t accepted_ms);

// Whether one part may have made both calls.
[[nodiscard]] bool share_sender(const ObservedExchange& one, const ObservedExchange& other);

}  // namespace roulette::chaos::explore
