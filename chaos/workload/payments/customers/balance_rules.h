// The service's balances held against the chain: each payment is debited once and never refunded,
// nothing else is debited, and no customer is paid more than it had.
//
// Invariant: pure functions. The blocks say which orders were paid, never the service. A balance
// counts only if it was read, its orders had ended, and one order could not hide in its fees.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "chaos/judge/claim.h"
#include "chaos/workload/payments/customers/customer_lines.h"
#include "chaos/workload/payments/customers/customer_plan.h"
#include "chaos/workload/payments/judge/payment_records.h"

namespace roulette::chaos::workload::payments {

struct CustomerRecords {
  std::map<std::string, OpeningLine> openings;  // by customer
  std::map<std::string, ClosingLine> closings;
  std::map<std::string, std::vector<ClosingLine>> interim = {};  // in the order of time
};

struct CustomerAccount {
  judge::Claim balances, overdrafts;  // `balances-match` and `no-overdraft`
  // The orders that were declined because the run had left their customer too little.
  std::set<std::string> provoked;
};

// Every order's `customer` must have an opening.
[[nodiscard]] CustomerAccount judge_customers(const Payments& payments,
                                              const CustomerRecords& records,
                                              const CustomerPlan& plan);

}  // namespace roulette::chaos::workload::payments
