// What the faults of an experiment say about the sender of a message (docs/TAPS.md).
//
// Invariant: the rules are read from the experiment's text, so a run and its judge see the same
// ones. Which part sent a message is found out by the run (chaos/target/system/sender.h).
#pragma once

#include <vector>

#include "chaos/experiment/experiment.h"

namespace roulette::chaos {

// Stands for `target: sender` in a rule, a schedule and a record's `role`. No part has this name.
inline constexpr char kSender[] = "(sender)";

struct SenderRule {
  bool other_instance = false;  // the victim may be another instance of the sender's program
  bool has_delay = false;       // the file gives `recover.after_ms`
};
// One for each of `experiment.faults`.
[[nodiscard]] std::vector<SenderRule> sender_rules(const Experiment& experiment);

// Something else than the run restarts it, so by default the run looks for it at once.
[[nodiscard]] bool is_restarted_by_others(const PartPlan& part);

}  // namespace roulette::chaos
