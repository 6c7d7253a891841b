// What became of one payment that went wrong, step by step, for people.
//
// Invariant: each step repeats a record and names it. No verdict depends on a timeline, and
// verdict.json does not contain one.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace roulette::chaos::judge {

struct TimelineStep {
  std::optional<std::int64_t> t_us;  // nothing: blocks have no time of this clock
  std::string who, what;             // "client", "asks for 20000 sat to bcrt1..."
  std::string record;                // "history.ndjson:12"
  // Follows `what` on screens. A bundle's views leave it out, so it needs no new version of them.
  std::string aside = {};
};

// A write that a remedy asks for. The run's records do not show every write to a local file.
enum class MissingWrite : std::uint8_t { None, BeforeAcceptance, BeforeEffect };

struct ViolationTimeline {
  std::string rule;     // "paid-twice": what is wrong
  std::string subject;  // the order's id, or the part that did not come back in time
  std::string title;    // "paid twice: 20000 sat asked, 40000 sat paid"
  std::vector<TimelineStep> steps;
  std::string remedy;  // empty if none follows from the records
  // How it came about, where the records show that: equal codes probably have one cause.
  std::string mechanism = {};
  std::string decisive_step = {};  // as a sentence; may be empty
  MissingWrite missing_write = MissingWrite::None;
  // The rule of the fault that did the damage, if a later fault only revealed it.
  std::optional<std::uint64_t> earlier_rule = {};
};

}  // namespace roulette::chaos::judge
