// The balances that a run leaves to the next one of its series.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "chaos/workload/payments/customers/customer_lines.h"
#include "common/base/result.h"

namespace roulette::chaos::workload::payments {

// Of the newest run that has left any, oldest first. Without a balance, a customer was unsettled.
[[nodiscard]] Result<std::vector<OpeningLine>> customers_left(const std::filesystem::path& series);
[[nodiscard]] Status leave_customers(const std::filesystem::path& series, const std::string& run,
                                     const std::vector<OpeningLine>& customers);

}  // namespace roulette::chaos::workload::payments
