// The columns of a comparison that need the cluster's own records: signatures, CPU and traffic.
//
// Invariant: as in chaos/engine/comparison/comparison.h.
#pragma once

#include <cstdint>
#include <string>

#include "chaos/cluster/judge/history.h"
#include "chaos/engine/comparison/comparison.h"

namespace roulette::chaos::cluster {

void measure_metrics(const History& history, std::uint32_t late_ms, engine::RunFigures& out);
// For a variant whose key is in the token of this PKCS#11 module.
[[nodiscard]] std::string token_caveat(const std::string& module_path);

}  // namespace roulette::chaos::cluster
