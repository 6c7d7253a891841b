// The customers in the payment workload's list of checkers: their record, and what it adds to a
// verdict. For a file without `customers`, neither function does anything.
#pragma once

#include <span>
#include <string>

#include "chaos/judge/checker.h"
#include "chaos/judge/wording.h"

namespace roulette::chaos::workload::payments {

struct Judgement;
struct SystemHistory;

// After the client's history.
void read_customers(const std::string& run_dir, SystemHistory& history);
// States the claims, and returns what the headline says of them. An order that the run has made
// the service decline loses its `pending`, so that no share of successes counts it.
[[nodiscard]] std::string check_customers(const SystemHistory& history, Judgement& judged,
                                          judge::Assessment& out);

[[nodiscard]] std::span<const judge::Wording> customer_wording();

}  // namespace roulette::chaos::workload::payments
