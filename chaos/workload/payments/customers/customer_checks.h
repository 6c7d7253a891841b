// The customers in the payment workload's list of checkers: their record, and what it adds to a
// verdict. For a file without `customers`, nothing is read or judged.
#pragma once

#include <optional>
#include <span>
#include <string>

#include "chaos/judge/checker.h"
#include "chaos/judge/wording.h"
#include "chaos/workload/payments/customers/balance_rules.h"

namespace roulette::chaos::workload::payments {

struct PaymentFacts;
struct SystemHistory;

// After the client's history.
void read_customers(const std::string& run_dir, SystemHistory& history);
// An order that the run has made the service decline loses its `pending`, so that no share of
// successes counts it.
[[nodiscard]] std::optional<CustomerAccount> judge_customers(const SystemHistory& history,
                                                             PaymentFacts& facts);
// States the claims, and adds them to the headline.
void state_customers(const SystemHistory& history, CustomerAccount account, judge::Assessment& out);

[[nodiscard]] std::span<const judge::Wording> customer_wording();

}  // namespace roulette::chaos::workload::payments
