// The states in which a queued job can be left without a signature.
#pragma once

namespace roulette::chaos::workload {

// Reply::job. Unknown: the server that accepted it answers 404 or 410. Silent: its last poll
// failed.
inline constexpr char kJobFailed[] = "failed", kJobOpen[] = "open", kJobUnknown[] = "unknown",
                      kJobSilent[] = "silent";

}  // namespace roulette::chaos::workload
