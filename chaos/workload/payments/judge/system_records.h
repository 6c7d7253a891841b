// The records of a run on a user's own payout service, and its list of checkers.
//
// Invariant: whatever is missing, malformed or contradicts itself is among `defects`, and the judge
// then finds nothing (who_was_paid.h). The file's last line says how many there are.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "chaos/judge/checker.h"
#include "chaos/judge/outages.h"
#include "chaos/judge/payments/payment_history.h"
#include "chaos/judge/wording.h"
#include "chaos/workload/payments/judge/who_was_paid.h"
#include "chaos/workload/payments/payment_plan.h"

namespace roulette::chaos::workload::payments {

struct CustomerRecords;

struct SystemHistory : judge::PaymentHistory {
  judge::Events events;
  std::vector<judge::At> blocks;  // of state/blocks.ndjson, by height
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

// ---- system_coverage.cpp: it finds no violation, only doubts and waivers ----
void describe_coverage(const SystemHistory& history, judge::Assessment& out);
// A hold that is missing or was broken, a watch that was too short, a return that only an open port
// shows, a point that did not occur. None under the first rules.
[[nodiscard]] std::vector<judge::Finding> coverage_doubts(const SystemHistory& history);

// ---- transaction_nonces.cpp: from `kNonceRules` on ----
[[nodiscard]] judge::InvariantResult transaction_nonces(const SystemHistory& history,
                                                        judge::Assessment& assessed);
// Those in one block of the run with that name, as later runs of its series need them. An error if
// the block does not parse.
[[nodiscard]] Result<std::vector<EarlierSignature>> mined_signatures(const std::string& run,
                                                                     const Bytes& raw_block);

// ---- payment_timelines.cpp: one for each of the first findings, in their order ----
[[nodiscard]] std::vector<judge::ViolationTimeline> payment_timelines(const SystemHistory& history,
                                                                      const Judgement& judged);

// ---- system_display.cpp ----
[[nodiscard]] judge::Labels system_labels(const experiment::SystemPlan& system);
void describe_system(const SystemHistory& history, judge::Details& details);

[[nodiscard]] std::span<const judge::Wording> system_wording();

// An order succeeds when it is accepted.
[[nodiscard]] std::vector<judge::ServiceOutage> order_outages(const Payments& payments);

}  // namespace roulette::chaos::workload::payments
