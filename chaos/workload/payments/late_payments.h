// Raises a canary's alarm at a payment for an order of an earlier segment, and keeps that segment's
// bundle. Unlike series_orders.h it also knows the segments of earlier releases.
//
// Invariant: when a run passes, each of its orders is paid or has failed for good, and an order's
// address is used for nothing else. So any later payment to such an address is wrong.
#pragma once

#include <cstdint>
#include <filesystem>

#include "chaos/record/line_check.h"
#include "common/base/result.h"

namespace roulette::chaos::workload::payments {

// Compares the run's blocks with the remembered orders, and remembers its own if it `passed`. Does
// nothing unless the run tested a user's payout service, whose chain outlasts it.
[[nodiscard]] Status check_late_payments(const std::filesystem::path& root, std::uint64_t segment,
                                         const std::filesystem::path& run, bool passed,
                                         const record::Raise& raise);

}  // namespace roulette::chaos::workload::payments
