// One fault of a run as it went, and its lines in faults.ndjson (docs/reference/records.md).
//
// Invariant: a line says what was done and seen, one victim a line; what never fired says why not.
// Whether that suffices is the verdict's business.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "chaos/experiment/schedule.h"
#include "chaos/fault/injection.h"
#include "chaos/targets/senders.h"

namespace roulette::chaos::engine {

inline constexpr char kWasNotDue[] = "its time did not come before the load ended";

// What became of one victim.
struct TrackedInjection : fault::Injection {
  using fault::Injection::Injection;
  std::optional<pid_t> pid;
  std::string stays_away;      // why nobody brings it back
  std::function<void()> undo;  // of undo_after(), until it is called
};

struct TrackedFault {
  experiment::FaultInstance plan;
  std::optional<targets::Hit> hit;
  std::optional<targets::Sender> sender;  // of the message, where the hit is one
  std::string late_target;        // kSender or the like; then plan.victims is that part, once known
  std::string probe;              // FaultRule::probe
  std::optional<Instant> anchor;  // when the point of `after` was passed
  bool in_sequence = false;
  std::optional<Instant> due, passed;  // then: its turn, and the success that ended its cell
  std::vector<std::unique_ptr<TrackedInjection>> injections;
  std::optional<std::uint64_t> let_pass;  // passes of its point, since it waits for that
  std::string why_not = kWasNotDue;
  [[nodiscard]] bool timed() const { return !plan.trigger_process.has_value(); }
};

// The victim is, or may be, an instance that had nothing to do with the message.
[[nodiscard]] bool misses_sender(const targets::Sender& sender);
// It was sent too long after its point to count as a fault at that point.
[[nodiscard]] bool came_late(const TrackedFault& fault, const TrackedInjection& injection);
// The proof of its kind is there (rule fault-proof).
[[nodiscard]] bool proven(const TrackedFault& fault, const TrackedInjection& injection);
// Its lines, one a victim. `trigger`: the kind of the rule's trigger, as the file names it.
[[nodiscard]] std::vector<std::string> record_lines(const TrackedFault& fault, const char* trigger);

}  // namespace roulette::chaos::engine
