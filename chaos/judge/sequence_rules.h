// What the judge does differently for a file with `sequence` (docs/guides/faults.md).
//
// Invariant: for any other file, nothing here changes anything.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "chaos/judge/run_records.h"

namespace roulette::chaos::judge {

// It was not injected, and `optional` allows that.
[[nodiscard]] bool is_waived(const RunRecords& records, const FaultRecord& fault);

// For a time: the earliest moment at which an operation can have succeeded that was first sent
// then or later. Nothing if there is no such operation.
using FirstSuccess = std::function<std::optional<std::int64_t>(std::int64_t)>;
// One for the first cell after which no operation succeeded before the next cell or the end.
[[nodiscard]] std::optional<Finding> separation_doubt(const RunRecords& records,
                                                      const FirstSuccess& first_success);

// How long the victim of this fault may take to return, given its objective. A `during_recovery`
// fault that interrupts it within that time starts the time anew when it is over.
[[nodiscard]] std::int64_t return_allowance_us(const RunRecords& records, const FaultRecord& fault,
                                               std::int64_t objective_us);

}  // namespace roulette::chaos::judge
