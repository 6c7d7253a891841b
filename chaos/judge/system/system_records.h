// What became of each payment of a system that is not ours, from its run's records.
//
// Invariant: whatever is missing, malformed or contradicts itself is among `defects`, and the judge
// then finds nothing (who_was_paid.h). The file's last line says how many there are.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "chaos/judge/history.h"
#include "chaos/judge/system/who_was_paid.h"

namespace roulette::check {

// `history` holds the run's client record and faults; the subject's own files become sources of it.
[[nodiscard]] system::Payments system_payments(const std::string& run_dir, History& history);
[[nodiscard]] system::Terms system_terms(const History& history);

// What a request for a payment said to its client.
[[nodiscard]] system::Outcome outcome_of(const Operation& op, const chaos::PaymentPlan& plan);
// When the service first said yes, by the order's id.
[[nodiscard]] std::map<std::string, std::int64_t> first_accepted(const History& history);

// A fault that struck a message of a tap, and nobody.
[[nodiscard]] bool loses_message(const FaultRecord& fault);
[[nodiscard]] bool pauses_victim(const FaultRecord& fault);
// Why the records do not prove a fault of such a run (rule fault-proof); nothing when they do. Only
// its parent learns how a process died, so the proof is that it was there, was signalled and is
// gone. A fault at a message needs the tap's record of that message, and must not have missed the
// instance that sent it.
[[nodiscard]] std::optional<Finding> strike_defect(const History& history,
                                                   const FaultRecord& fault);
// The same of a fault of any run, for display; empty when it is proven.
[[nodiscard]] std::string fault_defect(const History& history, const FaultRecord& fault);

}  // namespace roulette::check
