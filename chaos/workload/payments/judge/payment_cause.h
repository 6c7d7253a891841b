// How a wrong payment came about, as far as the records show it, and the remedy that follows.
//
// Invariant: where they show nothing, there is no remedy. No verdict rests on anything here.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "chaos/fault/client_control.h"
#include "chaos/workload/payments/judge/system_records.h"

namespace roulette::chaos::workload::payments {

// A violation with the order that it is about.
struct PaymentFinding {
  const judge::Finding& stated;
  const OrderFacts& facts;
  const std::string& order = facts.order->id;
};

struct PaymentCause {
  // The first two as in judge::ViolationTimeline.
  std::string mechanism = {}, remedy = {};
  judge::MissingWrite missing_write = judge::MissingWrite::None;
  std::optional<judge::TimelineStep> decisive = {};  // a message; faults have their own steps
  std::vector<std::uint64_t> faults = {};            // the ids of those that the order met
};

// Whether a fault of the client has repeated the order's request in that way.
[[nodiscard]] bool was_sent_by(const SystemHistory& history, fault::Repetition repetition,
                               const std::string& order);

// Of a finding about an order.
[[nodiscard]] PaymentCause payment_cause(const SystemHistory& history,
                                         const PaymentFinding& finding);

}  // namespace roulette::chaos::workload::payments
