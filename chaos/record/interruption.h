// Who stopped a run before its end: `stopped_by` in journal.json.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace roulette::chaos::record {

enum class Stopper : std::uint8_t {
  Rule,      // a stop rule of the experiment
  Workload,  // it could not go on
  Signal,
  Lever,
  Approval,  // its time window or its minutes ended
  Machine,   // its disk was full before any violation was seen
};
// "rule", "workload", "signal", "lever", "approval", "machine"
[[nodiscard]] const char* stopper_name(Stopper stopper);
[[nodiscard]] std::optional<Stopper> stopper_named(std::string_view name);
// Such a stop says nothing about the system under test.
[[nodiscard]] bool is_operators_stop(Stopper stopper);
// For a journal of version 2 or 3, which has only the sentence. Any other sentence is a rule's.
[[nodiscard]] Stopper stopper_in_older_journal(std::string_view interruption);

struct Interruption {
  Stopper by = Stopper::Rule;
  std::string why;  // for people
};

}  // namespace roulette::chaos::record
