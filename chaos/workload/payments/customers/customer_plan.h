// `system.payment.customers` of an experiment file: whom orders are charged to, and how the service
// is asked for their balances.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/experiment/client_plan.h"
#include "chaos/workload/payments/customers/balance.h"
#include "common/json/json.h"

namespace roulette::chaos::workload::payments {

inline constexpr char kCustomerPlaceholder[] = "customer";
inline constexpr char kOverdrawFault[] = "overdraw";
inline constexpr char kCustomersTarget[] = "customers";    // in a rule
inline constexpr char kCustomersVictim[] = "(customers)";  // in a schedule and in records

struct CustomerPlan {
  std::vector<std::string> ids;
  bool can_create = false;
  std::uint32_t count = 8;  // that are created for the load, without `ids`
  std::optional<Amount> funds;
  // Neither is set with a driver.
  std::optional<experiment::ClientPlan> create, balance;
  std::string amount_at = "/balance";  // JSON pointers
  std::optional<std::string> held_at;
  std::size_t decimals = 0;
  bool is_available = false;  // the balance falls before a payment is sent
  CustomerFee fee;
  std::uint32_t settles_within_s = 5;
};

[[nodiscard]] bool is_customer_id(std::string_view text);

// Of a `payment` that the schema accepted, and that has `customers`.
[[nodiscard]] CustomerPlan read_customer_plan(const json& payment);
// The pointers of these two start at `system`.
[[nodiscard]] std::optional<PlanDefect> customers_defect(const CustomerPlan& plan,
                                                         const experiment::ClientPlan& payment);
[[nodiscard]] std::optional<PlanDefect> customers_sending_defect(const CustomerPlan& plan);
// For `terms` in environment.json.
[[nodiscard]] json customer_terms(const CustomerPlan& plan);

}  // namespace roulette::chaos::workload::payments
