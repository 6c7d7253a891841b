// The records of a run on a user's own payout service, and its list of checkers.
//
// Invariant: whatever is missing, malformed or contradicts itself is among `defects`, and the judge
// then finds nothing (payment_facts.h). The file's last line says how many there are.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "chaos/judge/checker.h"
#include "chaos/judge/claim_rule.h"
#include "chaos/judge/outages.h"
#include "chaos/judge/payments/payment_history.h"
#include "chaos/judge/wording.h"
#include "chaos/workload/payments/judge/payment_facts.h"
#include "chaos/workload/payments/payment_plan.h"

namespace roulette::chaos::workload::payments {

struct CustomerRecords;

struct SystemHistory : judge::PaymentHistory {
  judge::Events events;
  Payments payments;
  std::shared_ptr<const CustomerRecords> customers;  // null if the file has none

  [[nodiscard]] const judge::Events& log() const override { return events; }
  [[nodiscard]] const PayoutPlan& plan() const { return payout_plan(*experiment.system); }
};

[[nodiscard]] judge::CheckerList system_checkers(const experiment::Experiment& experiment);

// ---- system_records.cpp ----
void read_system(const std::string& run_dir, SystemHistory& history);
// Completes `payments`, once the judge has proven the faults.
void take_faults(SystemHistory& history);
// What a request for a payment said to its client.
[[nodiscard]] AttemptOutcome outcome_of(const judge::RecordedOperation& op,
                                        const PaymentPlan& plan);
// A payment is done when the service first said yes.
[[nodiscard]] judge::PaymentProgress service_progress(const SystemHistory& history);
// It is done when it reached the node. Records that lack those times get service_progress().
[[nodiscard]] judge::PaymentProgress broadcast_progress(const SystemHistory& history);

// ---- system_coverage.cpp: it finds no violation, only doubts and waivers ----
void describe_coverage(const SystemHistory& history, judge::Assessment& out);
// A hold that is missing or was broken, a watch that was too short, a return that only an open port
// shows, a point that did not occur.
[[nodiscard]] std::vector<judge::Finding> coverage_doubts(const SystemHistory& history);

// ---- payment_timelines.cpp: one for each of the first violations by an order or a part ----
[[nodiscard]] std::vector<judge::ViolationTimeline> payment_timelines(
    const SystemHistory& history, const PaymentFacts& facts,
    const std::vector<judge::RuleResult>& results);

// ---- payment_headline.cpp: sets `outcome` and `Verdict::harm` ----
void describe_outcome(const PaymentFacts& facts, const std::vector<judge::RuleResult>& results,
                      judge::Assessment& out);
// What a timeline calls a violation with this code; null if it has no timeline.
[[nodiscard]] const char* timeline_title(const std::string& code);

// ---- system_display.cpp ----
[[nodiscard]] judge::Labels system_labels(const experiment::SystemPlan& system);
void describe_system(const SystemHistory& history, judge::Details& details);

[[nodiscard]] std::span<const judge::Wording> system_wording();

// An order succeeds when its payment reaches the node, if the records say when that was.
[[nodiscard]] std::vector<judge::ServiceOutage> order_outages(const Payments& payments);

}  // namespace roulette::chaos::workload::payments
