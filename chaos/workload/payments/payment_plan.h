// `system.payment` of an experiment file: how a service is asked for a payment and for its state.
//
// Invariant: the templates of a plan without a defect can be filled for every payment.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <nlohmann/json_fwd.hpp>

#include "chaos/experiment/client_plan.h"

namespace roulette::chaos::workload::payments {

struct PaymentPlan : experiment::ClientPlan {
  std::string node_cookie;  // of ChainPlan: the service's errors can quote it
  std::optional<std::uint32_t> paid_within_s;
  std::uint32_t wait_for_open_s = 120;   // after the load, for orders that are still open
  std::int64_t fee_from_amount_sat = 0;  // most that the service may keep back
};

// Of an object that the schema accepted.
[[nodiscard]] PaymentPlan read_payment(const nlohmann::json& object);
// The pointer starts at `system`.
[[nodiscard]] std::optional<PlanDefect> payment_defect(const PaymentPlan& plan);

}  // namespace roulette::chaos::workload::payments
