// The records of a run on a user's own payout service, and its list of checkers.
//
// Invariant: whatever is missing, malformed or contradicts itself is among `defects`, and the judge
// then finds nothing (who_was_paid.h). The file's last line says how many there are.
#pragma once

#include <string>
#include <vector>

#include "chaos/experiment/system_plan.h"
#include "chaos/judge/checker.h"
#include "chaos/judge/payments/payment_history.h"
#include "chaos/judge/system/who_was_paid.h"

namespace roulette::check {

struct SystemHistory : PaymentHistory {
  Events events;
  std::vector<At> blocks;  // of state/blocks.ndjson, by height
  system::Payments payments;

  [[nodiscard]] const Events& log() const override { return events; }
  [[nodiscard]] const chaos::SystemPlan& plan() const { return *experiment.system; }
};

[[nodiscard]] CheckerList system_checkers(const chaos::Experiment& experiment);

// ---- system_records.cpp ----
void read_system(const std::string& run_dir, SystemHistory& history);
// Completes `payments`, once the judge has proven the faults.
void take_faults(SystemHistory& history);
// What a request for a payment said to its client.
[[nodiscard]] system::Outcome outcome_of(const Operation& op, const chaos::PaymentPlan& plan);
// A payment is done when the service first said yes.
[[nodiscard]] Progress service_progress(const SystemHistory& history);

// ---- system_coverage.cpp: it finds no violation, only doubts and limits ----
void describe_coverage(const SystemHistory& history, Verdict& verdict);
// A hold that is missing or was broken, a watch that was too short, a return that only an open port
// shows, a point that did not occur. None under the first rules.
[[nodiscard]] std::vector<Finding> coverage_doubts(const SystemHistory& history);

// ---- transaction_nonces.cpp: from `kNonceRules` on ----
[[nodiscard]] InvariantResult transaction_nonces(const SystemHistory& history, Coverage& coverage);

// ---- system_story.cpp: one for each of the first findings, in their order ----
[[nodiscard]] std::vector<PaymentStory> stories_of(const SystemHistory& history,
                                                   const system::Judgement& judged);

// ---- system_display.cpp ----
[[nodiscard]] Labels system_labels(const chaos::SystemPlan& plan);
void describe_system(const SystemHistory& history, Details& details);

}  // namespace roulette::check
